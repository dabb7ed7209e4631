/** Eventually consistent stores, each with one bug. */
import { type Hint, MergingStore, type Update } from './merging-store.ts';
import type { BrokenSpecimen } from './specimen.ts';

export const brokenMerging: readonly BrokenSpecimen[] = [
  {
    name: 'the sides swap their values of a key that both wrote',
    test: 'convergence',
    Store: class extends MergingStore {
      protected override repair(hints: readonly Hint[]): void {
        for (const { to, update } of hints) this.store(to, update);
      }
    },
  },
  {
    name: 'each side keeps its own value of a key that both wrote',
    test: 'convergence',
    Store: class extends MergingStore {
      protected override repair(hints: readonly Hint[]): void {
        const conflicts = ({ to, update }: Hint) =>
          hints.some(
            (other) => other.update.key === update.key && other.to === update.from && this.stored(to, update.key) === other.update,
          );
        super.repair(hints.filter((hint) => !conflicts(hint)));
      }
    },
  },
  {
    name: 'a repair overwrites what was written after the heal',
    test: 'convergence',
    Store: class extends MergingStore {
      protected override repair(hints: readonly Hint[]): void {
        for (const { to, update } of hints) {
          const isNew = (this.stored(to, update.key)?.stamp ?? 0) > this.#healedMs;
          if (isNew) this.store(to, { ...update, stamp: performance.now() });
          else this.merge(to, update);
        }
      }
      #healedMs = 0;
      protected override heal(): void {
        this.#healedMs = performance.now();
        super.heal();
      }
    },
  },
  {
    name: 'one node gets no repair when it was cut off alone',
    test: 'convergence',
    Store: class extends MergingStore {
      protected override repair(hints: readonly Hint[]): void {
        super.repair(hints.every(({ to, update }) => to === 'c' || update.from === 'c') ? hints.filter(({ to }) => to !== 'c') : hints);
      }
    },
  },
  {
    name: 'only the newest 100 undelivered updates are kept',
    test: 'convergence',
    Store: class extends MergingStore {
      protected override repair(hints: readonly Hint[]): void {
        super.repair(hints.slice(-100));
      }
    },
  },
  {
    name: 'a repair waits for the next write',
    test: 'convergence',
    Store: class extends MergingStore {
      readonly #waiting: Hint[] = [];
      protected override repair(hints: readonly Hint[]): void {
        this.#waiting.push(...hints);
      }
      protected override write(from: string, key: string, value: string): void {
        super.repair(this.#waiting.splice(0));
        super.write(from, key, value);
      }
    },
  },
  {
    name: 'a link that was cut carries the repair, and no later write',
    test: 'convergence',
    Store: class extends MergingStore {
      readonly #dead = new Set<string>();
      protected override repair(hints: readonly Hint[]): void {
        for (const { to, update } of hints) {
          this.merge(to, update);
          this.#dead.add(update.from + to);
        }
      }
      protected override send(to: string, update: Update): void {
        if (!this.#dead.has(update.from + to)) super.send(to, update);
      }
    },
  },
  {
    name: 'concurrent writes are applied in the order of their arrival',
    test: 'bounds',
    Store: class extends MergingStore {
      protected override merge(node: string, update: Update): void {
        this.store(node, update);
      }
    },
  },
  {
    name: 'one replication message in 60 is lost',
    test: 'bounds',
    Store: class extends MergingStore {
      #sent = 0;
      protected override send(to: string, update: Update): void {
        if (++this.#sent % 60 !== 0) super.send(to, update);
      }
    },
  },
  {
    name: 'time stamps have whole seconds, so a quick overwrite is lost',
    test: 'bounds',
    Store: class extends MergingStore {
      protected override stamp(): number {
        return Math.floor(performance.now() / 1000);
      }
    },
  },
  {
    name: 'one link takes 700 ms',
    test: 'bounds',
    Store: class extends MergingStore {
      protected override lagMs(to: string, update: Update): number {
        return update.from === 'b' && to === 'c' ? 700 : super.lagMs(to, update);
      }
    },
  },
  {
    name: 'the overwrites of one node take 700 ms',
    test: 'bounds',
    Store: class extends MergingStore {
      protected override lagMs(to: string, update: Update): number {
        return update.from === 'c' && this.stored(to, update.key) !== undefined ? 700 : super.lagMs(to, update);
      }
    },
  },
  {
    name: '`partition` does nothing',
    test: 'convergence',
    verdict: 'UNKNOWN',
    Store: class extends MergingStore {
      protected override partition(): void {}
    },
  },
  {
    name: '`partition` does nothing, and replication takes three seconds',
    test: 'convergence',
    verdict: 'UNKNOWN',
    Store: class extends MergingStore {
      protected override partition(): void {}
      protected override lagMs(): number {
        return 3000;
      }
    },
  },
  {
    name: '`partition` cuts only one direction',
    test: 'convergence',
    verdict: 'UNKNOWN',
    Store: class extends MergingStore {
      protected override reaches(from: string, to: string): boolean {
        return super.reaches(from, to) || this.groups[0]?.includes(to) === true;
      }
    },
  },
];
