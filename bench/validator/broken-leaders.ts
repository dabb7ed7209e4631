/** Stores with a leader, each with one bug. */
import { type Copy, LeaderOnlyStore, LeaderStore } from './leader-store.ts';
import type { BrokenSpecimen } from './specimen.ts';

export const brokenLeaders: readonly BrokenSpecimen[] = [
  {
    name: 'a failover loses the writes of the last 30 ms',
    test: 'linearizability',
    Store: class extends LeaderStore {
      protected override elect(node: string): void {
        super.elect(node);
        this.undo(this.log.filter(({ atMs }) => atMs >= this.cutMs - 30));
      }
    },
  },
  {
    name: 'a failover loses the writes of the last 5 ms',
    test: 'splits',
    Store: class extends LeaderStore {
      protected override elect(node: string): void {
        super.elect(node);
        this.undo(this.log.filter(({ atMs }) => atMs >= this.cutMs - 5));
      }
    },
  },
  {
    name: 'a failover loses the last write',
    test: 'partition',
    Store: class extends LeaderStore {
      protected override elect(node: string): void {
        super.elect(node);
        this.undo(this.log.slice(-1));
      }
    },
  },
  {
    name: 'a failover loses the last overwrite',
    test: 'linearizability',
    Store: class extends LeaderStore {
      protected override elect(node: string): void {
        super.elect(node);
        this.undo(this.log.filter(({ before }) => before !== undefined).slice(-1));
      }
    },
  },
  {
    name: 'a failover loses the last write, and only sequential consistency is promised',
    test: 'splits',
    declared: { consistency: 'sequential' },
    Store: class extends LeaderStore {
      protected override elect(node: string): void {
        super.elect(node);
        this.undo(this.log.slice(-1));
      }
    },
  },
  {
    name: 'a failover loses a key that was written once, half a second earlier',
    test: 'linearizability',
    Store: class extends LeaderStore {
      protected override elect(node: string): void {
        super.elect(node);
        const older = this.log.filter(({ atMs }) => atMs < this.cutMs - 500);
        const once = older.findLast((entry) => this.log.every((other) => other === entry || other.key !== entry.key));
        this.undo(once === undefined ? [] : [once]);
      }
    },
  },
  {
    name: 'a cut-off leader answers reads',
    test: 'linearizability',
    Store: class extends LeaderStore {
      protected override answersAlone(node: string): boolean {
        return node === this.deposed;
      }
    },
  },
  {
    name: 'the lease of a cut-off leader outlasts the election by 300 ms',
    test: 'linearizability',
    Store: class extends LeaderStore {
      protected override answersAlone(node: string): boolean {
        return node === this.deposed && (this.leader === node || this.since(this.electedMs) < 300);
      }
    },
  },
  {
    name: 'a cut-off follower answers reads',
    test: 'linearizability',
    Store: class extends LeaderStore {
      protected override answersAlone(node: string): boolean {
        return !this.inMajority(node) && node !== this.deposed;
      }
    },
  },
  {
    name: 'one node of five answers reads when it is cut off',
    test: 'linearizability',
    size: 5,
    Store: class extends LeaderStore {
      protected override answersAlone(node: string): boolean {
        return node === 'd' && !this.inMajority(node);
      }
    },
  },
  {
    name: 'a node that rejoins answers reads before it has caught up',
    test: 'linearizability',
    Store: class extends LeaderStore {
      protected override answersAlone(node: string): boolean {
        return this.inMajority(node) && this.behind.has(node);
      }
    },
  },
  {
    name: 'a new leader answers reads for 200 ms before it has applied the last 100 ms of its log',
    test: 'linearizability',
    Store: class extends LeaderStore {
      protected override read(node: string, key: string): unknown {
        const value = super.read(node, key);
        if (this.since(this.electedMs) >= 200) return value;
        const last = this.log.findLast((entry) => entry.key === key);
        return last !== undefined && last.atMs <= this.cutMs && last.atMs > this.cutMs - 100 ? last.before : value;
      }
    },
  },
  {
    name: 'a node remembers for a second that a key was missing',
    test: 'linearizability',
    Store: class extends LeaderStore {
      readonly #missed = new Map<string, number>();
      protected override read(node: string, key: string): unknown {
        const value = super.read(node, key);
        if (value === undefined) this.#missed.set(node + key, performance.now());
        return this.since(this.#missed.get(node + key) ?? -1000) < 1000 ? undefined : value;
      }
    },
  },
  {
    name: 'followers apply a write 10 ms after it was acknowledged',
    test: 'linearizability',
    Store: class extends LeaderStore {
      protected override replicate(node: string, key: string, value: string): void {
        if (node === this.leader) super.replicate(node, key, value);
        else setTimeout(() => super.replicate(node, key, value), 10);
      }
    },
  },
  {
    name: 'one new key in 50 is acknowledged and dropped',
    test: 'linearizability',
    Store: class extends LeaderStore {
      #created = 0;
      protected override commit(key: string, value: string): void {
        if (this.copy(this.leader).has(key) || ++this.#created % 50 !== 0) super.commit(key, value);
      }
    },
  },
  {
    name: 'a cut-off leader accepts writes',
    test: 'partition',
    Store: class extends LeaderStore {
      protected override acceptsAlone(node: string): boolean {
        return node === this.deposed;
      }
    },
  },
  {
    name: 'a cut-off leader accepts writes for 50 ms',
    test: 'partition',
    Store: class extends LeaderStore {
      protected override acceptsAlone(node: string): boolean {
        return node === this.deposed && this.since(this.cutMs) < 50;
      }
    },
  },
  {
    name: 'a cut-off follower accepts writes',
    test: 'partition',
    Store: class extends LeaderStore {
      protected override acceptsAlone(node: string): boolean {
        return !this.inMajority(node) && node !== this.deposed;
      }
    },
  },
  {
    name: 'one node of five accepts writes when it is cut off',
    test: 'splits',
    size: 5,
    Store: class extends LeaderStore {
      protected override acceptsAlone(node: string): boolean {
        return node === 'd' && !this.inMajority(node);
      }
    },
  },
  {
    name: 'two nodes of five count as a quorum',
    test: 'splits',
    size: 5,
    Store: class extends LeaderStore {
      protected override acceptsAlone(node: string): boolean {
        return this.sideOf(node).length === 2;
      }
    },
  },
  {
    name: 'both halves of four nodes count as a quorum',
    test: 'splits',
    size: 4,
    Store: class extends LeaderStore {
      protected override acceptsAlone(node: string): boolean {
        return this.sideOf(node).length === 2;
      }
    },
  },
  {
    name: 'a cut-off leader accepts new keys, and refuses overwrites',
    test: 'splits',
    Store: class extends LeaderStore {
      protected override write(node: string, key: string, value: string): unknown {
        if (node !== this.deposed || this.inMajority(node) || this.copy(node).has(key)) return super.write(node, key, value);
        return void this.copy(node).set(key, value);
      }
    },
  },
  {
    name: 'the old leader accepts writes for 50 ms after the heal',
    test: 'splits',
    Store: class extends LeaderStore {
      protected override acceptsAlone(node: string): boolean {
        return node === this.deposed && this.since(this.healedMs) < 50;
      }
    },
  },
  {
    name: 'followers acknowledge and drop the writes of the first 100 ms of an election',
    test: 'splits',
    Store: class extends LeaderStore {
      protected override write(node: string, key: string, value: string): unknown {
        const drops = this.inMajority(node) && !this.inMajority(this.leader) && this.since(this.cutMs) < 100;
        return drops ? undefined : super.write(node, key, value);
      }
    },
  },
  {
    name: "the heal brings back the old leader's values of overwritten keys",
    test: 'partition',
    Store: class extends LeaderStore {
      protected override catchUp(copy: Copy, node: string): void {
        if (node === this.deposed) for (const [key, value] of [...copy]) this.commit(key, value);
        super.catchUp(copy, node);
      }
    },
  },
  {
    name: 'the old leader keeps the writes that it could not commit',
    test: 'convergence',
    declared: { consistency: 'sequential' },
    Store: class extends LeaderStore {
      protected override write(node: string, key: string, value: string): unknown {
        if (node === this.deposed && !this.inMajority(node) && this.since(this.cutMs) < 1000) this.copy(node).set(key, value);
        return super.write(node, key, value);
      }
      protected override catchUp(copy: Copy): void {
        for (const [key, value] of this.copy(this.leader)) copy.set(key, value);
      }
    },
  },
  {
    name: 'a follower never catches up, but an old leader does',
    test: 'convergence',
    declared: { consistency: 'sequential' },
    Store: class extends LeaderStore {
      protected override catchUp(copy: Copy, node: string): void {
        if (node === this.deposed) super.catchUp(copy, node);
      }
    },
  },
  {
    name: 'catching up skips overwrites',
    test: 'convergence',
    declared: { consistency: 'sequential' },
    Store: class extends LeaderStore {
      protected override catchUp(copy: Copy): void {
        for (const [key, value] of this.copy(this.leader)) if (!copy.has(key)) copy.set(key, value);
      }
    },
  },
  {
    name: 'catching up skips the first missed key',
    test: 'convergence',
    declared: { consistency: 'sequential' },
    Store: class extends LeaderStore {
      protected override catchUp(copy: Copy, node: string): void {
        const [first = ''] = [...this.copy(this.leader).keys()].filter((key) => !copy.has(key));
        super.catchUp(copy, node);
        copy.delete(first);
      }
    },
  },
  {
    name: 'catching up misses the writes of its last 100 ms',
    test: 'convergence',
    declared: { consistency: 'sequential' },
    Store: class extends LeaderStore {
      protected override catchUp(copy: Copy, node: string): void {
        super.catchUp(copy, node);
        for (const { key, before, atMs } of this.log) if (before === undefined && this.since(atMs) < 100) copy.delete(key);
      }
    },
  },
  {
    name: 'one read in ten returns the previous value, although sequential consistency is promised',
    test: 'splits',
    declared: { consistency: 'sequential' },
    Store: class extends LeaderStore {
      protected override read(node: string, key: string): unknown {
        const value = super.read(node, key);
        return this.random.below(10) > 0 ? value : (this.log.findLast((entry) => entry.key === key)?.before ?? value);
      }
    },
  },
  {
    name: 'only the leader answers, and a failover loses the last write',
    test: 'linearizability',
    declared: { reads: 'leader' },
    Store: class extends LeaderOnlyStore {
      protected override elect(node: string): void {
        super.elect(node);
        this.undo(this.log.slice(-1));
      }
    },
  },
  {
    name: 'the second failover loses the writes from before the previous heal',
    test: 'splits',
    Store: class extends LeaderStore {
      #elections = 0;
      protected override elect(node: string): void {
        super.elect(node);
        if (++this.#elections === 2) this.undo(this.log.filter(({ atMs }) => atMs < this.healedMs));
      }
    },
  },
  {
    name: "five seconds after the first heal, the new leader's first writes are rolled back",
    test: 'convergence',
    Store: class extends LeaderStore {
      protected override heal(): void {
        const early = this.log.filter(({ atMs, before }) => before === undefined && atMs > this.electedMs && atMs < this.electedMs + 1000);
        const rollBack = (): void => {
          for (const node of this.nodes) for (const { key } of early) this.copy(node).delete(key);
        };
        if (this.healedMs < 0) setTimeout(rollBack, 5000);
        super.heal();
      }
    },
  },
  {
    name: 'the firewall rule expires after two seconds',
    test: 'partition',
    verdict: 'UNKNOWN',
    Store: class extends LeaderStore {
      protected override partition(groups: readonly (readonly string[])[]): void {
        super.partition(groups);
        setTimeout(() => this.groups === groups && this.heal(), 2000);
      }
    },
  },
];
