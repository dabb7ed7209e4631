/**
 * A run that can be repeated: version, protocol and plan (settings, schedule and seed). The same file always gives the
 * same history, byte for byte. It contains the faults that took place, with resolved targets.
 */
import { isObject, LightconeError } from '../../base/core/index.ts';
import { defineScenario, Validator } from '../../verdicts/scenario/index.ts';
import { messageFaultsSchema } from '../faults/message-faults.ts';
import type { RunResult, Violation } from '../run/simulate.ts';
import { namesOf } from '../world/names.ts';
import type { Plan } from './plan.ts';

export const REPLAY_VERSION = 1;

export interface ReplayFile {
  readonly replay: typeof REPLAY_VERSION;
  /** The name of the protocol, and of the mutant if there is one. */
  readonly subject: string;
  readonly mutant?: string;
  readonly plan: Plan;
  /** The result of the original run, for comparison. */
  readonly violation: Violation | null;
  readonly hash: string;
  /** For a program: the version of Node.js that it ran on, such as `v24.1.0`. */
  readonly node?: string;
  /** For a program: it was saved under `--strict`, and is repeated in the same way. */
  readonly strict?: boolean;
}

/** A violation as saved runs and JSON output have it. */
export const withoutFacts = (violation: Violation | null): Violation | null =>
  violation && { invariant: violation.invariant, message: violation.message, step: violation.step, timeUs: violation.timeUs };

/** Creates the replay file for `result`, the result of `plan`. */
export function replayOf(subject: string, plan: Plan, result: RunResult, mutant?: string): ReplayFile {
  return {
    replay: REPLAY_VERSION,
    subject,
    ...(mutant === undefined ? {} : { mutant }),
    plan: { ...plan, faults: result.resolved },
    violation: withoutFacts(result.violation),
    hash: result.hash,
  };
}

type Shape = { readonly [name: string]: 'integer' | 'string' | 'boolean' | 'object' | 'array' | Shape };

const link: Shape = {
  minUs: 'integer',
  maxUs: 'integer',
  tailPpm: 'integer',
  tailUs: 'integer',
  lossPpm: 'integer',
  duplicatePpm: 'integer',
  reorderPpm: 'integer',
};
const planShape: Shape = {
  seed: 'integer',
  nodes: 'integer',
  clients: 'integer',
  durationMs: 'integer',
  settings: 'object',
  links: link,
  clientLinks: link,
  disk: { syncMinUs: 'integer', syncMaxUs: 'integer' },
  clockOffsetUs: 'integer',
  clockDriftPpm: 'integer',
  workload: {
    keys: 'integer',
    thinkMinUs: 'integer',
    thinkMaxUs: 'integer',
    readPpm: 'integer',
    casPpm: 'integer',
    staleReads: 'boolean',
    adminPpm: 'integer',
    operations: 'integer',
    placement: 'string',
    keyOrder: 'string',
  },
  faults: 'array',
  encoded: 'boolean',
};

function checkShape(value: unknown, shape: Shape, path: string, source: string): void {
  const refuse = (at: string, wanted: string, found: unknown): never => {
    throw new LightconeError('LC_SCENARIO', `${source}: ${at} must be ${wanted}, not ${JSON.stringify(found) ?? 'absent'}`, { path: at });
  };
  if (!isObject(value)) return refuse(path, 'an object', value);
  for (const [name, wanted] of Object.entries(shape)) {
    const at = `${path}.${name}`;
    const found = value[name];
    if (typeof wanted === 'object') checkShape(found, wanted, at, source);
    else if (wanted === 'integer') Number.isSafeInteger(found) || refuse(at, 'an integer', found);
    else if (wanted === 'array') Array.isArray(found) || refuse(at, 'a list', found);
    else if (wanted === 'object') isObject(found) || refuse(at, 'an object', found);
    else if (typeof found !== wanted) refuse(at, `a ${wanted}`, found);
  }
}

/**
 * Reads a replay file. `source` stands at the beginning of an error's sentence.
 * @throws LC_SCENARIO, or a related error, that names the problem
 */
export function parseReplay(value: unknown, source = 'replay file'): ReplayFile {
  if (!isObject(value) || value.replay !== REPLAY_VERSION) {
    const found = isObject(value) ? JSON.stringify(value.replay) : typeof value;
    throw new LightconeError('LC_SCENARIO', `${source}: \`replay\` must be ${REPLAY_VERSION}, not ${found}`);
  }
  checkShape(value, { subject: 'string', plan: planShape, hash: 'string' }, 'replay', source);
  const file = value as unknown as ReplayFile;
  const { nodes: count, clients, faults, seed, names = [], backends = [] } = file.plan;
  const range = (name: string, number: number, least: number, most: number): void => {
    if (number < least || number > most)
      throw new LightconeError('LC_SCENARIO', `${source}: plan.${name} must be ${least} to ${most}, not ${number}`, { [name]: number });
  };
  range('nodes', count, 1, 1000);
  range('clients', clients, 0, 1000);
  range('workload.keys', file.plan.workload.keys, 1, 1_000_000);
  if (!Array.isArray(backends) || backends.length >= count || backends.some((name) => typeof name !== 'string'))
    throw new LightconeError(
      'LC_SCENARIO',
      `${source}: plan.backends must name fewer than ${count} nodes, not ${JSON.stringify(backends)}`,
    );
  if (file.plan.distances !== undefined) checkShape(file.plan.distances, { servers: 'array', clients: 'array' }, 'plan.distances', source);
  const validator = new Validator(source);
  validator.check(messageFaultsSchema, file.plan.messageFaults ?? [], 'plan.messageFaults');
  validator.check({ type: 'array', items: { type: 'string' } }, names, 'plan.names');
  validator.check({ type: 'integer', minimum: 0 }, file.plan.readyMs ?? 0, 'plan.readyMs');
  validator.check({ enum: ['stop', 'continue'] }, file.plan.afterViolation ?? 'stop', 'plan.afterViolation');
  const nodes = namesOf({ nodes: count, clients: 0, names, backends });
  // Faults are a scenario's faults: checked by the same rules, in the same words.
  defineScenario({ name: source, target: file.subject, nodes, faults, seed, workload: { kind: 'kv', clients: 1, operations: 1 } });
  return file;
}
