/** For tests: a cluster in memory with the interface of a user's cluster, correct or with one bug. It uses timers, so that tests can fake them. */
import type { ClusterUnderTest } from '../../clusters/suites/index.ts';

export interface MemoryClusterOptions {
  /** A side without a majority also accepts writes. The heal merges the sides. */
  readonly splitBrain?: boolean;
  /** Every node answers reads from its own copy, even without a majority. */
  readonly localReads?: boolean;
  /** The delay until other nodes have a write. */
  readonly lagMs?: number;
  /** Nodes never get the writes that they missed during a partition. */
  readonly noCatchUp?: boolean;
  /** The time after a partition in which nobody accepts writes. */
  readonly electionMs?: number;
  /** Only the first node accepts writes, and only it answers reads. */
  readonly primaryOnly?: boolean;
}

export interface MemoryCluster extends Required<Pick<ClusterUnderTest, 'nodes' | 'write' | 'read' | 'leader' | 'partition' | 'heal'>> {
  /** `partition` and `heal`, in the order of the calls. */
  readonly calls: string[];
  readonly keys: Set<string>;
}

const sleep = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));

export function memoryCluster(options: MemoryClusterOptions = {}): MemoryCluster {
  const { splitBrain = false, localReads = false, lagMs = 0, noCatchUp = false, electionMs = 0, primaryOnly = false } = options;
  const nodes = ['a', 'b', 'c', 'd', 'e'];
  const copies = new Map(nodes.map((node) => [node, new Map<string, string>()]));
  const [newest, keys, calls] = [new Map<string, string>(), new Set<string>(), [] as string[]];
  /** The number of the write that each node has applied last to each key. */
  const stamps = new Map<string, number>();
  let [groups, electedMs, writes] = [[nodes], 0, 0];
  const sideOf = (node: string): string[] => groups.find((group) => group.includes(node)) ?? [];
  const serves = (node: string): boolean =>
    primaryOnly ? node === 'a' : splitBrain || (sideOf(node).length >= 3 && performance.now() >= electedMs);
  return {
    nodes,
    calls,
    keys,
    async write(node, key, value) {
      await sleep(2);
      if (!serves(node)) throw new Error('no quorum');
      keys.add(key);
      newest.set(key, value);
      const stamp = ++writes;
      const apply = (at: string): void => {
        copies.get(at)?.set(key, value);
        stamps.set(`${at} ${key}`, stamp);
      };
      for (const other of sideOf(node)) {
        if (other === node || lagMs === 0) apply(other);
        else setTimeout(() => stamp > (stamps.get(`${other} ${key}`) ?? 0) && apply(other), lagMs);
      }
    },
    async read(node, key) {
      await sleep(2);
      if (!localReads && !serves(node)) throw new Error('no quorum');
      return copies.get(node)?.get(key);
    },
    // A leader that is cut off keeps believing that it leads.
    leader: (node) => sideOf(node)[0],
    partition(asked) {
      calls.push('partition');
      [groups, electedMs] = [asked, performance.now() + electionMs];
    },
    heal() {
      calls.push('heal');
      [groups, electedMs] = [[nodes], 0];
      if (noCatchUp) return;
      for (const [node, copy] of copies)
        for (const [key, value] of newest) {
          copy.set(key, value);
          stamps.set(`${node} ${key}`, writes);
        }
    },
  };
}

export interface LeaderClusterOptions {
  readonly nodes?: readonly string[];
  /** The time until the majority replaces a leader that is cut off. */
  readonly electionMs?: number;
  /** What the side of a cut-off leader still serves from its own copy: reads, or writes as well. */
  readonly oldLeader?: 'reads' | 'writes';
}

/** A cluster whose last node leads at first. Its bugs show only if the leader is cut off. */
export function leaderCluster(options: LeaderClusterOptions = {}): Omit<MemoryCluster, 'calls' | 'keys'> {
  const { nodes = ['a', 'b', 'c'], electionMs = 500, oldLeader } = options;
  const committed = new Map<string, string>();
  let [groups, leader, frozen] = [[nodes], nodes.at(-1) as string, new Map<string, string>()];
  let deposed: string | undefined;
  let election: ReturnType<typeof setTimeout> | undefined;
  const sideOf = (node: string): readonly string[] => groups.find((group) => group.includes(node)) ?? [];
  const inMajority = (node: string): boolean => sideOf(node).length * 2 > nodes.length;
  const withDeposed = (node: string): boolean => deposed !== undefined && sideOf(node).includes(deposed);
  async function copyAt(node: string, servesAlone: boolean): Promise<Map<string, string>> {
    await sleep(2);
    if (inMajority(node) && sideOf(node).includes(leader)) return committed;
    if (servesAlone && withDeposed(node)) return frozen;
    throw new Error('no quorum');
  }
  return {
    nodes,
    write: async (node, key, value) => void (await copyAt(node, oldLeader === 'writes')).set(key, value),
    read: async (node, key) => (await copyAt(node, oldLeader !== undefined)).get(key),
    leader: (node) => (withDeposed(node) ? deposed : leader),
    partition(asked) {
      [groups, frozen] = [asked, new Map(committed)];
      if (inMajority(leader)) return;
      deposed = leader;
      election = setTimeout(() => (leader = nodes.find(inMajority) ?? leader), electionMs);
    },
    heal() {
      clearTimeout(election);
      [groups, deposed] = [[nodes], undefined];
    },
  };
}
