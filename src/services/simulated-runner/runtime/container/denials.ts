/**
 * Calls that fail as they would in a locked-down container: no route or name outside the simulation, and no other program. Services
 * probe for such things as they start, and send telemetry, and work without them. A call that may be part of serving an operation
 * is refused instead, as is a denial that ends its process: a verdict would then describe the container, not the service.
 */
import { inspect } from 'node:util';
import type { Advice } from '../advice.ts';
import { callingPackages } from '../process/calling-packages.ts';
import { type Life, refuse } from '../process/life.ts';

export interface Denial {
  /** What the process asked for, such as `the host payments.example`. */
  readonly what: string;
  /** What the user can do about it. */
  readonly instead: Advice | string;
  /** A text by which the error that the process gets can be recognised. */
  readonly errorText: string;
}

/** The intake hosts of monitoring and analytics vendors, and the usual names of their agents. */
const TELEMETRY_HOST =
  /(^|[ .])(sentry\.io|datadoghq\.(com|eu)|newrelic\.com|nr-data\.net|honeycomb\.io|bugsnag\.com|rollbar\.com|posthog\.com)$|[ .](telemetry|otel|otlp|statsd|datadog-agent|jaeger|zipkin)([.-]|$)/;
/** The port of OTLP over gRPC. Its exporters connect from within the gRPC client, so the stack does not show them. */
const TELEMETRY_ADDRESS = /^the address .*:4317$/;
const TELEMETRY_PACKAGE = /^(@sentry\/|@opentelemetry\/|@datadog\/|@newrelic\/|(dd-trace|newrelic|elastic-apm-node)$)/;

export const isTelemetryHost = (name: string): boolean => TELEMETRY_HOST.test(` ${name}`);

/** Of the current run, by `what`. */
const denied = new Map<string, Denial>();
let haveOperationsBegun = false;
const readers = new WeakSet<Life>();

export function forgetDenials(): void {
  denied.clear();
  haveOperationsBegun = false;
}

/** A client of the test has reached a node. */
export function noteOperation(): void {
  haveOperationsBegun = true;
}

/** The process has read from the network, so what its node does may now depend on an operation. */
export const noteInput = (life: Life): void => void readers.add(life.root);

function isHarmless(life: Life, { what }: Denial): boolean {
  if (life.root.main === null) return false;
  if (denied.has(what) || !haveOperationsBegun || !readers.has(life.root) || TELEMETRY_HOST.test(what) || TELEMETRY_ADDRESS.test(what))
    return true;
  // Instrumentation wraps the calls of others too, so it must be the only package on the stack.
  const packages = callingPackages();
  return !what.startsWith('the host') && packages.length > 0 && packages.every((name) => TELEMETRY_PACKAGE.test(name));
}

/** Returns if the call may fail as in a container. Throws LC_NOT_SIMULATED otherwise. */
export function deny(life: Life, denial: Denial): void {
  if (!isHarmless(life, denial)) throw refuse(life.name, denial.what, denial.instead);
  if (!denied.has(denial.what)) denied.set(denial.what, denial);
}

/** The process ends with this error or printed text. If that is a denial, the run is refused. */
export function refuseFatalDenial(life: Life, reason: unknown): void {
  if (denied.size === 0) return;
  const text = typeof reason === 'string' ? reason : inspect(reason, { depth: 5 });
  const cause = [...denied.values()].find(({ errorText }) => text.includes(errorText));
  if (cause !== undefined) refuse(life.name, cause.what, cause.instead);
}

/** What the latest run of this thread denied. */
export const latestDenials = (): readonly Denial[] => [...denied.values()];

/** The same, for the list of what a verdict has not tested. */
export const deniedCalls = (): readonly string[] =>
  latestDenials().map(({ what }) => `calls to ${what}, which failed because it is not simulated`);
