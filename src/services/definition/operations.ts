/** A program with the user's own operations and invariant. */

import { type AddedField, isObject, type OptionFields, type Random } from '../../base/core/index.ts';
import type { Mailbox } from '../experiments/index.ts';
import type { HostRequest } from '../wire/index.ts';
import { checkedAtLeastOnce } from './at-least-once.ts';
import { checkedCopy } from './copy.ts';
import type { Failover } from './databases/layout.ts';
import type { Queries } from './databases/queries.ts';
import { type CheckedService, checkedService, DEPLOYMENT_FIELDS, type DeploymentDefinition, type Runner } from './definition.ts';
import { namedIn, refuseDefinition } from './deployment.ts';
import { checkedFaults, defaultFaults, type ProgramFault } from './faults.ts';
import { type CheckedRecording, checkedRecording, type RecordingField } from './recording.ts';
import { checkedUpgrade, type UpgradeFrom, type UpgradeOptions } from './upgrade.ts';

/** `mail` is the mail that the services have sent by SMTP. */
interface Surroundings<State> extends Queries, AddedField<'mail', Mailbox> {
  /** The address of one instance of the first service. */
  readonly url: string;
  /** The addresses of all instances of each service. */
  readonly urls: { readonly [service: string]: readonly string[] };
  /** What the definition's `state` made for this run. */
  readonly state: State;
}

/** What `prepare` gets. */
export interface PrepareContext<State = undefined> extends Surroundings<State> {
  /** The mail that the services have sent by SMTP. */
  readonly mail: Mailbox;
}

/** What an operation gets. */
export interface OperationContext<State = undefined> extends Surroundings<State> {
  /** Operations come in rounds, counted from 1. Those of one round run at the same time: as a key, it makes them collide. */
  readonly round: number;
  /** A number that no other operation of the run has. */
  readonly id: number;
  /** The operation's own random numbers. They stay the same while a failure is shrunk. */
  readonly random: Random;
}

/** An operation of a run, and how it ended. */
export interface OperationResult {
  readonly name: string;
  readonly round: number;
  readonly id: number;
  /** It was acknowledged. If not, it may still have taken effect. */
  readonly ok: boolean;
  /** The status of its last `fetch`, or the HTTP status that its gRPC error stands for. Null if there is neither. */
  readonly status: number | null;
  /** What it returned. Of a Response, the body: parsed if it is JSON, otherwise the text. */
  readonly value: unknown;
  /** Why it was not acknowledged, such as `HTTP_409`, `GRPC_NOT_FOUND`, `ECONNRESET` or `LC_TIMEOUT`; otherwise null. */
  readonly error: string | null;
  readonly startMs: number;
  readonly endMs: number;
}

/** What `check` gets. */
export interface CheckContext<State = undefined> extends Surroundings<State> {
  /** All operations, in the order in which they began. */
  readonly history: readonly OperationResult[];
  /** The requests that each of the `hosts` has answered. */
  readonly hosts: { readonly [origin: string]: readonly HostRequest[] };
  /** The changes of a primary, in a program with `replicas`. They are over, and the replicas have caught up. */
  readonly failovers?: readonly Failover[];
  /**
   * For what only has to hold in the end, such as "all jobs are done". Repeats `condition` until it neither throws nor returns
   * an Error, false, 0, '', null or NaN, and returns its result.
   * After `timeoutMs` of simulated time (two minutes) it throws the last failure.
   */
  eventually<T>(condition: () => T, options?: { readonly timeoutMs?: number }): Promise<Awaited<T>>;
}

/** Services, what their clients do, and what must hold afterwards. */
export interface OperationsDefinition<State = undefined> extends DeploymentDefinition<State> {
  /** The kinds of fault. The default is `defaultFaults`. */
  readonly faults?: readonly ProgramFault[];
  /**
   * Runs after the services have started, and before any operation or fault: to register, log in and fill `state`, which is `{}` by
   * default. Its requests are no operations. It fails if it throws, or returns an Error or a response with an error status.
   */
  prepare?(context: PrepareContext<State>): unknown;
  /** What clients do, by name. An operation is acknowledged if it resolves, not with an Error, and the service answered with a success status. */
  readonly operations: { readonly [name: string]: (context: OperationContext<State>) => unknown };
  /** The file of `lightcone record`, whose requests are further operations. The default is `NAME.recording.har` beside the definition. */
  readonly recording?: RecordingField;
  /** The folder of `record --from`. Its databases are loaded before `setup`, and the services get its variables. Only for `check`. */
  readonly copy?: string | URL | undefined;
  /**
   * The operations whose HTTP requests may each be delivered again, at once or after later requests, as webhooks are. A repetition that
   * changes the outcome is a finding.
   */
  readonly atLeastOnce?: readonly string[];
  /** The invariant: throws, or returns false or an Error, if it is broken. It runs after the faults have healed and all operations have ended. */
  check?(context: CheckContext<State>): unknown;
  /** Whether overlapping and interrupted requests are compared with serial runs. The default is true without `check`, and false with it. */
  readonly compare?: boolean;
  /** Findings that are no violation, by name, each with your reason: `{ 'race:view+view:pages': 'the count is an estimate' }`. */
  readonly accept?: { readonly [finding: string]: string };
  /** What the comparison leaves out: tables, columns (`users.last_seen`), Redis keys, hosts and `mail`. `*` stands for any text. */
  readonly ignore?: readonly string[];
  /** The simulated time between the heal and `check`. By default the seed draws it. */
  readonly settleMs?: number;
  /** How long a client waits for an operation. The default is 10 seconds. */
  readonly timeoutMs?: number;
  /** The release that runs in production, as a git ref or a folder. Each seed then rolls the working tree out over it. */
  readonly upgradeFrom?: UpgradeFrom | undefined;
}

export interface CheckedOperations
  extends CheckedService,
    Pick<OperationsDefinition<unknown>, 'prepare' | 'operations' | 'check' | 'settleMs'> {
  readonly faults: readonly ProgramFault[];
  readonly hasDefaultFaults: boolean;
  readonly timeoutMs: number;
  readonly compare: boolean;
  readonly atLeastOnce: readonly string[];
  /** Outcomes with and without a repeated request are compared. Unlike `compare`, a `check` does not turn that off. */
  readonly comparesRedelivery: boolean;
  readonly accept: { readonly [finding: string]: string };
  readonly ignore: readonly string[];
  readonly upgrade: UpgradeOptions;
  readonly recording?: CheckedRecording | undefined;
}

/** Whether a search begins with experiments: for races, for repeated requests, or for both. */
export const hasComparison = (program: CheckedOperations | null): boolean =>
  program !== null && (program.compare || program.comparesRedelivery);

export const OPERATIONS_FIELDS: OptionFields<OperationsDefinition> = {
  ...DEPLOYMENT_FIELDS,
  faults: 'refuse',
  prepare: 'refuse',
  operations: 'refuse',
  recording: 'refuse',
  copy: 'refuse',
  atLeastOnce: 'refuse',
  check: 'refuse',
  compare: 'refuse',
  accept: 'refuse',
  ignore: 'refuse',
  settleMs: 'refuse',
  timeoutMs: 'refuse',
  upgradeFrom: 'refuse',
};
export const TIMEOUT_MS = 10_000;
export const LONGEST_MS = 86_400_000;

function checkedComparison(
  given: { readonly [field: string]: unknown },
  source: string,
): Pick<CheckedOperations, 'compare' | 'accept' | 'ignore'> {
  const { compare = given.check === undefined, accept = {}, ignore = [] } = given;
  const isText = (value: unknown): boolean => typeof value === 'string' && value.trim() !== '';
  if (typeof compare !== 'boolean') return refuseDefinition(source, `\`compare\` must be true or false, not ${JSON.stringify(compare)}`);
  if (typeof accept !== 'object' || accept === null || Array.isArray(accept))
    return refuseDefinition(source, `\`accept\` must map the names of findings to reasons, not ${JSON.stringify(accept)}`);
  for (const [name, reason] of Object.entries(accept))
    if (!isText(reason)) refuseDefinition(source, `\`accept\` needs a reason for ${JSON.stringify(name)}, not ${JSON.stringify(reason)}`);
  if (!Array.isArray(ignore) || !ignore.every(isText))
    return refuseDefinition(source, `\`ignore\` must be a list of tables, columns, keys or hosts, not ${JSON.stringify(ignore)}`);
  return { compare, accept: accept as CheckedOperations['accept'], ignore };
}

/** The operations that were written by hand, and those of the recording. */
function checkedFunctions(given: unknown, recording: CheckedRecording | undefined, source: string): CheckedOperations['operations'] {
  const isEmpty = given === undefined || (isObject(given) && Object.keys(given).length === 0);
  if (isEmpty && recording === undefined)
    refuseDefinition(source, '`operations` must be an object with at least one field: write one, or run `npx lightcone record`');
  for (const [name, operation] of isEmpty ? [] : namedIn(given, 'operations', source))
    if (typeof operation !== 'function') refuseDefinition(source, `\`operations.${name}\` must be a function`);
  const own = given as CheckedOperations['operations'];
  return recording === undefined ? own : { ...own, ...recording.program?.functions };
}

/** Whether requests are sent before the first operation: by `prepare`, or by the replay of a recording. */
export const needsPreparation = ({ prepare, recording }: CheckedOperations): boolean => (prepare ?? recording) !== undefined;

/** Throws LC_USAGE or LC_FILE. `source` names what holds the definition, and relative paths begin at `base`. */
export function checkedOperations(
  given: { readonly [field: string]: unknown },
  source: string,
  base: URL,
  runner?: Runner,
): CheckedOperations {
  if (given.copy !== undefined && runner !== 'processes')
    refuseDefinition(source, '`copy` is loaded only on real processes: use `lightcone check`, or replace it with a `setup`');
  const deployed = checkedService(given, source, base, OPERATIONS_FIELDS, runner);
  const service = { ...deployed, checkedCopy: checkedCopy(given.copy, deployed.databases, source, base) };
  const recording = checkedRecording(given, service, { source, base, runner });
  const operations = checkedFunctions(given.operations, recording, source);
  const { check, faults = defaultFaults, settleMs = 0, timeoutMs = TIMEOUT_MS } = given;
  if (check !== undefined && typeof check !== 'function')
    refuseDefinition(source, '`check` must be a function that throws if your invariant is broken');
  if (given.prepare !== undefined && typeof given.prepare !== 'function')
    refuseDefinition(source, '`prepare` must be a function, which registers, logs in and fills `state`');
  for (const [field, ms, least] of [['settleMs', settleMs, 0] as const, ['timeoutMs', timeoutMs, 1] as const])
    if (typeof ms !== 'number' || !(ms >= least && ms <= LONGEST_MS))
      refuseDefinition(source, `\`${field}\` must be ${least} to ${LONGEST_MS}, not ${JSON.stringify(ms)}`);
  // The names of the tests' requests are checked when the tests have run.
  const ofTests = recording?.tests === undefined ? [] : [given.atLeastOnce ?? []].flat().map(String);
  const atLeastOnce = checkedAtLeastOnce(given.atLeastOnce, [...Object.keys(operations), ...ofTests], source);
  return {
    ...(given as unknown as CheckedOperations),
    ...service,
    ...checkedComparison(given, source),
    operations,
    recording,
    atLeastOnce,
    comparesRedelivery: atLeastOnce.length > 0 && given.compare !== false,
    ...((given.prepare ?? recording) !== undefined && given.state === undefined && { state: () => ({}) }),
    faults: checkedFaults(faults, source),
    hasDefaultFaults: given.faults === undefined,
    timeoutMs: timeoutMs as number,
    upgrade: checkedUpgrade(given.upgradeFrom, source),
  };
}
