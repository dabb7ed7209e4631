/**
 * Digests of all data of each member of an etcd cluster (`maintenance/hash`). A member reads everything for that, so it is
 * done only if asked for. A digest counts only if its member wrote nothing meanwhile: else nobody knows of which revision
 * it is.
 */
import { askEtcdDigest } from '../systems/index.ts';
import type { ServerAddress } from './server-address.ts';
import { type Answer, hasAnswered, type View } from './view.ts';

type Digest = NonNullable<Answer['digest']>;

export class EtcdDigests {
  readonly #members: readonly ServerAddress[];
  readonly #everyMs: number;
  #digests: ReadonlyMap<string, Digest> = new Map();
  #askedMs = Number.NEGATIVE_INFINITY;

  constructor(members: readonly ServerAddress[], everyMs: number) {
    this.#members = members;
    this.#everyMs = everyMs;
  }

  /** The views with the latest digests. As long as they differ, every look asks anew. */
  async addTo(views: readonly View[], timeoutMs: number): Promise<readonly View[]> {
    const differ = new Set([...this.#digests.values()].map(({ value }) => value)).size > 1;
    if (differ || performance.now() - this.#askedMs >= this.#everyMs) {
      this.#askedMs = performance.now();
      const asked = await Promise.all(this.#members.map(async (member) => [member.node, await askEtcdDigest(member, timeoutMs)] as const));
      this.#digests = new Map(asked.flatMap(([node, digest]) => (digest === null ? [] : [[node, digest]])));
    }
    return views.map((view) => {
      const digest = this.#digests.get(view.node);
      return hasAnswered(view) && digest !== undefined ? { ...view, digest } : view;
    });
  }
}
