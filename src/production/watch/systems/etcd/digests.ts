/**
 * Compares the data of etcd's members by HashKV at one revision, which works under writes. A member reads all its data for that, so
 * it is done only if configured, and goes on in the background if it takes longer than a look.
 */
import { within } from '../../../../base/node/timeout.ts';
import type { EtcdMember } from '../../../../clusters/adapters/index.ts';
import type { Answer } from '../../polling/view.ts';
import { isWatchersOwn } from '../silence.ts';
import type { Status } from './status.ts';

const HASH_TIMEOUT_MS = 60_000;
/** After a difference or a skipped comparison, the next one comes sooner. */
const RETRY_MS = 10_000;
const COMPACTED = 'MVCC_REQUIRED_REVISION_HAS_BEEN';

export type Comparison = Pick<Answer, 'digest' | 'notCompared' | 'access'>;
type Hash = Awaited<ReturnType<EtcdMember['hash']>>;

const skipped = (reason: string): Comparison => ({ notCompared: [{ what: 'data', reason }] });

function failure(code: string): Comparison {
  if (!isWatchersOwn(code)) return skipped(code === COMPACTED ? 'the revision was compacted' : `HashKV failed (${code})`);
  const grant = 'log in as a user with the role root: etcdctl user grant-role USER root';
  return { ...skipped('the watcher may not call HashKV'), access: [{ problem: 'refuses HashKV to this user', grant }] };
}

/** What the hashes of the members show, in their order. Only the largest group with equal revisions is compared. */
export function comparisonsOf(hashes: readonly Hash[], versions: readonly string[]): readonly Comparison[] {
  const all = hashes.flatMap((hash, i) => (typeof hash === 'string' ? [] : [{ ...hash, i, version: versions[i] }]));
  const [group = []] = all
    .map((one) => all.filter(({ revision, compactRevision }) => revision === one.revision && compactRevision === one.compactRevision))
    .sort((a, b) => b.length - a.length);
  const differing = group.flatMap((a) => group.filter((b) => a.hash !== b.hash).map((b) => a.version === b.version));
  // Releases differ in how they hash a deletion at the compacted revision.
  const isByVersion = differing.length > 0 && !differing.includes(true) && (group[0]?.compactRevision ?? 0) > 0;
  return hashes.map((hash, i) => {
    if (typeof hash === 'string') return failure(hash);
    const alone = skipped('no other member had the same revision and compaction');
    if (!group.some((one) => one.i === i)) return alone;
    if (isByVersion) return skipped('the hashes differ, but so do the versions of etcd');
    return { digest: { revision: hash.revision, value: String(hash.hash) }, ...(group.length < 2 ? alone : {}) };
  });
}

export class EtcdDigests {
  readonly #connections: ReadonlyMap<string, EtcdMember>;
  readonly #everyMs: number;
  #results: ReadonlyMap<string, Comparison> = new Map();
  #dueMs = Number.NEGATIVE_INFINITY;

  constructor(connections: ReadonlyMap<string, EtcdMember>, everyMs: number) {
    this.#connections = connections;
    this.#everyMs = everyMs;
  }

  /** Starts a comparison if one is due, and waits up to `timeoutMs` for it. */
  async refresh(statuses: readonly Status[], timeoutMs: number): Promise<void> {
    if (performance.now() < this.#dueMs || statuses.length === 0) return;
    this.#dueMs = Number.POSITIVE_INFINITY;
    await within(this.#compare(statuses), timeoutMs, () => undefined);
  }

  /** The latest result for a member. */
  of({ node, isLearner }: Status): Comparison {
    if (isLearner) return skipped('a learner does not answer HashKV');
    return this.#results.get(node) ?? skipped('no comparison has finished yet');
  }

  /** A difference pages, so it counts only if a second comparison shows it too. */
  async #compare(statuses: readonly Status[], isRepeated = false): Promise<void> {
    const voters = statuses.filter(({ isLearner }) => !isLearner);
    const at = (revision: number): Promise<readonly Hash[]> =>
      Promise.all(voters.map(({ node }) => (this.#connections.get(node) as EtcdMember).hash(revision, HASH_TIMEOUT_MS)));
    const common = await at(Math.min(...voters.map(({ revision }) => revision)));
    // An idle cluster may be compacted up to its newest revision, which can then be hashed only as "the newest".
    const hashes = common.includes(COMPACTED) ? await at(0) : common;
    const results = comparisonsOf(
      hashes,
      voters.map(({ version }) => version),
    );
    const values = new Set(results.map(({ digest }) => digest?.value));
    if (!isRepeated && values.size - Number(values.has(undefined)) > 1) return await this.#compare(statuses, true);
    this.#results = new Map(voters.map(({ node }, i) => [node, results[i] as Comparison]));
    const isSettled = voters.length < 2 || (values.size === 1 && !values.has(undefined));
    this.#dueMs = performance.now() + (isSettled ? this.#everyMs : Math.min(RETRY_MS, this.#everyMs));
  }
}
