/**
 * Quorums as data: a node, or so many of several quorums. `threshold` of thresholds gives hierarchies, grids and walls.
 * A node may stand in several places. Weights are whole numbers, so that "more than half" is exact.
 */
import { LightconeError } from '../../../base/core/index.ts';

/** A set of quorums: one node, or a required number (or weight) of smaller sets of quorums. */
export type Quorums =
  | string
  | {
      /** The required number or weight, from 1 to the total of `among`. */
      readonly of: number;
      readonly among: readonly Quorums[];
      /** One for each of `among`; 1 each where it is missing. */
      readonly weights?: readonly number[];
    };

/** An operation that reads needs one of `reads`, and one that writes needs one of `writes`. */
export interface QuorumSystem {
  readonly reads: Quorums;
  readonly writes: Quorums;
}

export const quorumError = (message: string, data: { readonly [name: string]: unknown } = {}): LightconeError =>
  new LightconeError('LC_QUORUMS', message, data);

export const totalWeight = (gate: Exclude<Quorums, string>): number =>
  gate.weights?.reduce((sum, weight) => sum + weight, 0) ?? gate.among.length;

/** Whether the nodes for which `has` is true suffice. */
export function isQuorum(quorums: Quorums, has: (node: string) => boolean): boolean {
  if (typeof quorums === 'string') return has(quorums);
  let weight = 0;
  quorums.among.forEach((part, i) => {
    if (isQuorum(part, has)) weight += quorums.weights?.[i] ?? 1;
  });
  return weight >= quorums.of;
}

/** The nodes, each once, in the order in which they are written. Refuses quorums that cannot be. */
export function nodesOf(quorums: Quorums): string[] {
  const nodes = new Set<string>();
  const visit = (part: Quorums): void => {
    if (typeof part === 'string') {
      nodes.add(part);
      return;
    }
    checkGate(part);
    part.among.forEach(visit);
  };
  visit(quorums);
  return [...nodes];
}

function checkGate(gate: Exclude<Quorums, string>): void {
  const { of, among, weights } = gate;
  if (weights !== undefined && weights.length !== among.length)
    throw quorumError(`${among.length} members have ${weights.length} weights: give one for each`, { gate });
  const wrong = weights?.find((weight) => !Number.isSafeInteger(weight) || weight < 0);
  if (wrong !== undefined) throw quorumError(`the weight ${wrong} is not a whole number: multiply all weights until they are`, { gate });
  const total = totalWeight(gate);
  if (total === 0) throw quorumError('there are no nodes to form a quorum of: name at least one that has a vote', { gate });
  if (!Number.isSafeInteger(of) || of < 1 || of > total)
    throw quorumError(`a quorum of ${of} cannot be formed where there are ${total}: take a whole number from 1 to ${total}`, { gate });
}
