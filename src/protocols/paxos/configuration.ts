/**
 * The members of a group and their quorums (Howard, Malkhi, Spiegelman, "Flexible Paxos", 2016). Every quorum of phase 1
 * must intersect every quorum of phase 2; no other condition is needed. A stop-sign ends a configuration and begins the
 * next one (Ng et al., OmniPaxos, 2023, 6).
 */
import { LightconeError, type NodeId, type Schema, schema, type Value } from '../../base/core/index.ts';

export interface Configuration {
  /**
   * The first slot of the configuration: 1, or the slot after the stop-sign of the previous one. It identifies the
   * configuration.
   */
  readonly era: number;
  /** The members, ascending. */
  readonly members: readonly NodeId[];
  /** The number of promises with which a proposer may begin. */
  readonly phase1: number;
  /** The number of acceptances with which a value is chosen. */
  readonly phase2: number;
  /** The ballot in which the stop-sign was chosen. Lower ballots may have left values of the old configuration. */
  readonly floor: number;
}

/** The content of a stop-sign: the next configuration. Its era follows from the slot of the stop-sign. */
export interface Reconfiguration {
  readonly members: readonly NodeId[];
  readonly phase1: number;
  readonly phase2: number;
}

const isCount = (value: unknown): value is number => typeof value === 'number' && Number.isSafeInteger(value);

/** Returns the reason why these members cannot have these quorums, or null. */
export function quorumProblem({ members, phase1, phase2 }: Reconfiguration): string | null {
  const n = members.length;
  if (n === 0) return 'no members';
  for (const [i, id] of members.entries()) {
    if (!isCount(id) || id < 1) return `member ${id}`;
    if (i > 0 && id <= (members[i - 1] as number)) return `members ${members.join(', ')}: ids ascend, each once`;
  }
  for (const [name, size] of [
    ['phase-1', phase1],
    ['phase-2', phase2],
  ] as const)
    if (!isCount(size) || size < 1 || size > n) return `a ${name} quorum of ${size} among ${n} members`;
  if (phase1 + phase2 <= n)
    return `quorums of ${phase1} and ${phase2} among ${n} members: they must meet, so together they are more than ${n}`;
  return null;
}

/**
 * Returns the quorums. A size that is not given is the smallest one that intersects the other quorum; without any, both
 * are majorities.
 */
export function quorumsFor(members: readonly NodeId[], phase1?: number, phase2?: number): Reconfiguration {
  const n = members.length;
  const majority = Math.floor(n / 2) + 1;
  const first = phase1 ?? (phase2 === undefined ? majority : n - phase2 + 1);
  return { members, phase1: first, phase2: phase2 ?? (phase1 === undefined ? majority : n - phase1 + 1) };
}

/**
 * Returns the first configuration of a group.
 * @throws LC_USAGE for quorums that do not intersect
 */
export function firstConfiguration(members: readonly NodeId[], phase1?: number, phase2?: number): Configuration {
  const made = quorumsFor(members, phase1, phase2);
  const problem = quorumProblem(made);
  if (problem !== null) throw new LightconeError('LC_USAGE', `Paxos cannot run with ${problem}.`, { ...made });
  return { era: 1, ...made, floor: 0 };
}

/** Reads an operator's request, `{ members, phase1?, phase2? }`. Returns null if it is invalid. */
export function parseReconfiguration(op: { readonly [key: string]: Value }): Reconfiguration | null {
  const { members, phase1, phase2 } = op;
  if (!Array.isArray(members) || !members.every(isCount)) return null;
  if ((phase1 !== undefined && !isCount(phase1)) || (phase2 !== undefined && !isCount(phase2))) return null;
  return quorumsFor(
    [...(members as number[])].sort((a, b) => a - b),
    phase1 as number | undefined,
    phase2 as number | undefined,
  );
}

export const configurationSchema: Schema<Configuration> = schema.struct<Configuration>({
  era: schema.uint,
  members: schema.list(schema.uint),
  phase1: schema.uint,
  phase2: schema.uint,
  floor: schema.uint,
});

/** The configuration as the value of a belief. */
export const configurationValue = ({ era, members, phase1, phase2 }: Configuration): Value => ({ era, members, phase1, phase2 });

/**
 * Returns the quorum's value among the first `count` of `values`: the largest that at least `size` of them reach. It
 * sorts `values` in place and allocates nothing, because it runs for every acceptance.
 */
export function quorumValue(values: number[], count: number, size: number): number {
  for (let i = 1; i < count; i++) {
    const value = values[i] as number;
    let j = i - 1;
    for (; j >= 0 && (values[j] as number) > value; j--) values[j + 1] = values[j] as number;
    values[j + 1] = value;
  }
  return size > count ? 0 : (values[count - size] as number);
}
