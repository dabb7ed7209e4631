/** Correct stores that a careless test would fail, or could not decide. */
import type { ClusterUnderTest } from '../../src/clusters/suites/index.ts';
import { sleep } from '../../test/support/virtual-time.ts';
import { LeaderOnlyStore, LeaderStore } from './leader-store.ts';
import { MergingStore } from './merging-store.ts';
import type { Specimen } from './specimen.ts';

export const awkward: readonly Specimen[] = [
  {
    name: 'only the leader serves reads and writes',
    declared: { reads: 'leader' },
    Store: LeaderOnlyStore,
  },
  {
    name: 'one member votes and holds no data',
    declared: { witnesses: ['c'] },
    Store: class extends LeaderStore {
      protected override candidates(nodes: readonly string[]): readonly string[] {
        return nodes.filter((node) => node !== 'c');
      }
      protected override request(node: string, work: () => unknown): Promise<unknown> {
        return node === 'c' ? Promise.reject(new Error('node is an arbiter')) : super.request(node, work);
      }
    },
  },
  {
    name: 'each node has one connection, and a request takes 40 ms',
    Store: class extends LeaderStore {
      readonly #queues = new Map<string, Promise<unknown>>();
      protected override request(node: string, work: () => unknown): Promise<unknown> {
        const answer = (this.#queues.get(node) ?? Promise.resolve()).then(() => sleep(40)).then(work);
        this.#queues.set(
          node,
          answer.catch(() => undefined),
        );
        return answer;
      }
    },
  },
  {
    name: 'a failover takes 12 seconds',
    Store: class extends LeaderStore {
      protected override electionMs(): number {
        return 12_000;
      }
    },
  },
  {
    name: 'five nodes do not say who leads',
    size: 5,
    declared: { leader: undefined },
    Store: LeaderStore,
  },
  {
    name: 'a node without a leader holds its requests, and carries them out long after their time-out',
    Store: class extends LeaderStore {
      protected override async request(node: string, work: () => unknown): Promise<unknown> {
        await sleep(2);
        while (!this.serves(node)) await sleep(this.random.between(200, 2000));
        return work();
      }
    },
  },
  {
    name: 'a refused write returns { ok: 0 }',
    Store: class extends LeaderStore {
      protected override write(node: string, key: string, value: string): unknown {
        if (!this.serves(node)) return { ok: 0 };
        this.commit(key, value);
        return { ok: 1 };
      }
    },
  },
  {
    name: 'one request in 20 fails, before or after it took effect',
    Store: class extends LeaderStore {
      protected override async request(node: string, work: () => unknown): Promise<unknown> {
        const luck = this.random.below(40);
        const answer = luck === 0 ? undefined : await super.request(node, work);
        if (luck < 2) throw new Error('connection reset');
        return answer;
      }
    },
  },
  {
    name: 'a node needs eight seconds to rejoin',
    Store: class extends LeaderStore {
      protected override rejoinMs(): number {
        return 8000;
      }
    },
  },
  {
    name: '`partition` returns two seconds after the cut, and `heal` takes as long',
    Store: class extends LeaderStore {
      override cluster(): ClusterUnderTest {
        return {
          ...super.cluster(),
          partition: (groups) =>
            sleep(500)
              .then(() => this.partition(groups))
              .then(() => sleep(2000)),
          heal: () => sleep(2000).then(() => this.heal()),
        };
      }
    },
  },
  {
    name: 'a fixed primary has read-only replicas that lag by 80 ms',
    declared: { consistency: 'sequential', failover: false },
    Store: class extends LeaderStore {
      protected override candidates(nodes: readonly string[]): readonly string[] {
        return nodes.filter((node) => node === 'a');
      }
      protected override write(node: string, key: string, value: string): unknown {
        if (node !== 'a') throw new Error('read-only replica');
        this.copy('a').set(key, value);
        for (const replica of ['b', 'c']) setTimeout(() => this.#refresh(replica), 80);
        return undefined;
      }
      protected override read(node: string, key: string): unknown {
        return this.copy(node).get(key);
      }
      protected override heal(): void {
        super.heal();
        for (const replica of ['b', 'c']) setTimeout(() => this.#refresh(replica), 80);
      }
      #refresh(replica: string): void {
        if (this.sideOf(replica).includes('a')) this.catchUp(this.copy(replica), replica);
      }
    },
  },
  {
    name: 'the last write wins, by clocks that differ by 400 ms',
    Store: class extends MergingStore {
      protected override stamp(node: string, key: string): number {
        return super.stamp(node, key) + 200 * this.nodes.indexOf(node);
      }
    },
  },
  {
    name: 'conflicts are decided by version counters, not by time',
    Store: class extends MergingStore {
      protected override stamp(node: string, key: string): number {
        return (this.stored(node, key)?.stamp ?? 0) + 1;
      }
    },
  },
  {
    name: 'a repair begins 20 seconds after the heal',
    Store: class extends MergingStore {
      protected override repairMs(): number {
        return 20_000;
      }
    },
  },
];
