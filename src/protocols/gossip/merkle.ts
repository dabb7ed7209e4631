/**
 * A map with digests, as a tree: the entries are divided by the hashes of their keys into 16 times 16 buckets. Two replicas
 * compare 16 digests, then 16 more for each that differs, and then exchange only the buckets that differ (Merkle 1987).
 */
import { encodeValue, hash32, hashText, type Schema, schema, type Value } from '../../base/core/index.ts';

export interface Entry {
  readonly key: string;
  readonly state: Value;
}

export const entrySchema: Schema<Entry> = schema.struct<Entry>({ key: schema.text, state: schema.value });

interface Bucket {
  readonly digest: number;
  readonly entries: readonly Entry[];
}

/** The buckets that have entries, by number. */
export interface Tree {
  [bucket: string]: Bucket;
}

export const BRANCHES = 16;

/** The path to a bucket: no step for the root, one for a branch, two for the bucket itself. */
export type Path = readonly number[];

export const isBucket = (path: Path): boolean => path.length === 2;

export const bucketOf = (key: string): number => hashText(key) % (BRANCHES * BRANCHES);

const digestOf = ({ key, state }: Entry): number => {
  const bytes = encodeValue([key, state]);
  return hash32(bytes, 0, bytes.length, 0);
};

export const find = (tree: Tree, key: string): Value | undefined => tree[bucketOf(key)]?.entries.find((entry) => entry.key === key)?.state;

/** The digest of a bucket does not depend on the order of its entries. */
export function put(tree: Tree, entry: Entry): void {
  const bucket = bucketOf(entry.key);
  const { digest, entries } = tree[bucket] ?? { digest: 0, entries: [] };
  const before = entries.find(({ key }) => key === entry.key);
  tree[bucket] = {
    digest: (digest ^ digestOf(entry) ^ (before === undefined ? 0 : digestOf(before))) >>> 0,
    entries: before === undefined ? [...entries, entry] : entries.map((each) => (each === before ? entry : each)),
  };
}

export const allEntries = (tree: Tree): readonly Entry[] => Object.values(tree).flatMap(({ entries }) => entries);

export const entriesIn = (tree: Tree, [branch = 0, leaf = 0]: Path): readonly Entry[] => tree[branch * BRANCHES + leaf]?.entries ?? [];

/** The digests of the branches below `path`. */
export function digestsIn(tree: Tree, [branch]: Path): readonly number[] {
  const digestAt = (at: number, leaf: number): number => tree[at * BRANCHES + leaf]?.digest ?? 0;
  const steps = Array.from({ length: BRANCHES }, (_, step) => step);
  if (branch !== undefined) return steps.map((leaf) => digestAt(branch, leaf));
  return steps.map((at) => steps.reduce((sum, leaf) => (sum ^ digestAt(at, leaf)) >>> 0, 0));
}

/** The paths below `path` at which the digests differ. */
export const differing = (path: Path, ours: readonly number[], theirs: readonly number[]): readonly Path[] =>
  ours.flatMap((digest, branch) => (digest === theirs[branch] ? [] : [[...path, branch]]));
