/** Checks the arguments of the tests. Every function throws LC_USAGE with the name of the argument and its value. */
import { inspect } from 'node:util';
import { LightconeError } from '../../base/core/index.ts';
import { groupsOfSizes, hiddenAddresses, hideSecrets, type OpenTarget } from '../../clusters/suites/index.ts';

/** The sides of a partition: the nodes of each, or the size of each. Nodes that are left out form one more side. */
export type PartitionGroups = readonly (readonly string[])[] | readonly number[];

export const shownArgument = (value: unknown): string =>
  hideSecrets(inspect(hiddenAddresses(value), { breakLength: Number.POSITIVE_INFINITY, compact: true })).slice(0, 200);

export function refuse(name: string, wanted: string, value: unknown): never {
  throw new LightconeError('LC_USAGE', `\`${name}\` must be ${wanted}, not ${shownArgument(value)}`, { name });
}

export function numberFrom(name: string, value: unknown, least: number, most: number): number {
  return typeof value === 'number' && value >= least && value <= most ? value : refuse(name, `a number from ${least} to ${most}`, value);
}

export function wholeNumberFrom(name: string, value: unknown, least: number, most: number): number {
  return Number.isInteger(value) ? numberFrom(name, value, least, most) : refuse(name, `a whole number from ${least} to ${most}`, value);
}

/** Every option of a test can change its verdict, so every unknown field is refused. */
export const STRICT = { unknown: 'refuse' } as const;

/** Nodes that Lightcone names may be written `n2`, `node2` or `node-2`. */
export function nodesNamed(name: string, value: unknown, { nodes, nameOf }: OpenTarget): string[] {
  const numberOf = (node: string): string | undefined => /^(?:n|node-?)(\d+)$/.exec(node)?.[1];
  const find = (given: unknown): string | undefined => {
    if (typeof given !== 'string') return undefined;
    const known = nameOf?.(given) ?? given;
    if (nodes.includes(known)) return known;
    return numberOf(given) === undefined ? undefined : nodes.find((node) => numberOf(node) === numberOf(given));
  };
  const found = Array.isArray(value) || value instanceof Set ? [...value].map(find) : [];
  if (found.length === 0 || found.includes(undefined) || new Set(found).size < found.length)
    refuse(name, `a list of distinct nodes out of ${nodes.join(', ')}`, value);
  return found as string[];
}

/** Returns at least two groups that hold every node once. */
export function groupsNamed(name: string, value: unknown, target: OpenTarget): string[][] {
  const { nodes } = target;
  if (!Array.isArray(value) || value.length === 0) refuse(name, 'a list of groups of nodes, or of their sizes', value);
  const sizes = value.every((size) => Number.isInteger(size) && size > 0);
  if (sizes && value.reduce((sum, size) => sum + size, 0) > nodes.length) refuse(name, `sizes that add up to ${nodes.length} nodes`, value);
  const groups = sizes ? groupsOfSizes(nodes, value) : value.map((group, i) => nodesNamed(`${name}[${i}]`, group, target));
  const placed = groups.flat();
  const rest = nodes.filter((node) => !placed.includes(node));
  const all = rest.length > 0 ? [...groups, rest] : groups;
  if (new Set(placed).size < placed.length || all.length < 2) refuse(name, 'two or more groups that share no node', value);
  return all;
}
