/** A run as the queue carries it: the instructions for a worker. Everything from the network is validated before use. */
import { createHash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { posix } from 'node:path';
import { LightconeError, parseJson } from '../../../base/core/index.ts';
import { parseScenario, type Scenario } from '../../../verdicts/scenario/index.ts';

export interface RunOrder {
  readonly order: 1;
  /** The version of Lightcone that sent the order. Another version could judge differently. */
  readonly lightcone: string;
  readonly campaign: string;
  /**
   * Identifies the campaign's process. An order from a new process is therefore not treated as a duplicate of an old
   * one.
   */
  readonly session: string;
  /** `run-0003`. */
  readonly name: string;
  readonly system: string;
  /** SHA-256 of the system's module; null for a built-in system. */
  readonly module: string | null;
  readonly budget: string | null;
  /** True if the worker must send the files of a run that did not pass. */
  readonly keeps: boolean;
  readonly scenario: Scenario;
}

const plainName = /^[\w-]{1,80}$/;
const plainBudget = /^[\w=.,]{1,80}$/;

/** Throws LC_CODEC for a malformed order, and the errors of a scenario (LC_SCENARIO ...). */
export function readOrder(bytes: Uint8Array): RunOrder {
  const refuse = (what: string): never => {
    throw new LightconeError('LC_CODEC', `an order of the queue that cannot be read: ${what}`, { what });
  };
  const value = parseJson(new TextDecoder().decode(bytes)) as { readonly [field: string]: unknown } | undefined;
  if (value === undefined) return refuse('no JSON');
  if (value === null || typeof value !== 'object' || value.order !== 1) return refuse('not of this version');
  const text = (field: string, pattern: RegExp): string => {
    const found = value[field];
    return typeof found === 'string' && pattern.test(found) ? found : refuse(`\`${field}\``);
  };
  const orNull = (field: string, pattern: RegExp): string | null => (value[field] === null ? null : text(field, pattern));
  return {
    order: 1,
    lightcone: text('lightcone', /^[\w.+-]{1,40}$/),
    campaign: text('campaign', plainName),
    session: text('session', plainName),
    name: text('name', plainName),
    system: text('system', /^[^\0\r\n]{1,1000}$/),
    module: orNull('module', /^[0-9a-f]{64}$/),
    budget: orNull('budget', plainBudget),
    keeps: value.keeps === true,
    scenario: parseScenario(value.scenario, 'an order of the queue'),
  };
}

/** `./my-system.ts` and `my-system.ts` are the same module, wherever the project is on each machine. */
export const sameModule = (path: string): string => posix.normalize(path.replaceAll('\\', '/'));

/** The system's token in NATS subjects: its name, or for a module its normalised path. */
export function systemToken(system: string, isModule: boolean): string {
  if (!isModule) return system;
  return `module-${createHash('sha256').update(sameModule(system)).digest('hex').slice(0, 16)}`;
}

/** Throws LC_FILE if the module cannot be read. */
export function moduleHash(path: string): string {
  try {
    return createHash('sha256').update(readFileSync(path)).digest('hex');
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    throw new LightconeError('LC_FILE', `${path} cannot be read: ${code ?? 'unknown reason'}`, { path }, error);
  }
}
