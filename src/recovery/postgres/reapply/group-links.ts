/**
 * The dependencies that the SQL procedures cannot follow: those between databases, and those that a save of format 1 lacks.
 * A dry run shows which groups fit. Every group that depends on a group that does not fit is then left out of the real run.
 */
import type { ReapplyState } from '../../saved-recovery.ts';
import type { SavedGroup } from './saved-groups.ts';

export interface Verdict {
  readonly state: ReapplyState;
  readonly reason: string | null;
}

export interface LinkedGroup {
  readonly database: string;
  readonly saved: SavedGroup;
  readonly dependents: LinkedGroup[];
  /** The dependents that the SQL procedures follow by themselves. */
  readonly knownDependents: LinkedGroup[];
  /** The result of the dry run. */
  state: ReapplyState;
  /** Set if the group is not to be tried. */
  verdict: Verdict | null;
}

export class GroupLinks {
  readonly #byDatabase = new Map<string, LinkedGroup[]>();

  /** The groups of a database must come in the order of their numbers. */
  add(database: string, saved: SavedGroup): void {
    const groups = this.#byDatabase.get(database) ?? [];
    this.#byDatabase.set(database, groups);
    groups.push({ database, saved, dependents: [], knownDependents: [], state: 'skipped', verdict: null });
    for (const needed of saved.needs) this.get(database, needed).knownDependents.push(this.get(database, saved.group));
  }

  get(database: string, group: number): LinkedGroup {
    return this.#byDatabase.get(database)?.[group - 1] as LinkedGroup;
  }

  get all(): readonly LinkedGroup[] {
    return [...this.#byDatabase.values()].flat();
  }

  /** Call it once, after the dry run. What the ledger has recorded stays put back. */
  propagate(): void {
    const { all } = this;
    const byXid = new Map(all.flatMap((group) => group.saved.transactions.map((xid) => [xid, group] as const)));
    for (const group of all) {
      if (group.state === 'earlier' || !group.saved.isTried) group.verdict = null;
      for (const xid of group.saved.needsElsewhere ?? []) byXid.get(xid)?.dependents.push(group);
    }
    for (const state of ['skipped', 'busy'] as const) {
      const reached = all.filter((group) => (group.verdict ?? group).state === state);
      // An array's iterator also visits what is added meanwhile.
      for (const { database, saved, dependents, knownDependents, verdict } of reached)
        for (const dependent of verdict === null ? dependents : dependents.concat(knownDependents)) {
          if (dependent.state === 'earlier' || !dependent.saved.isTried || dependent.verdict !== null) continue;
          dependent.verdict = { state, reason: `it needs group ${saved.group} of ${database}, which was not put back` };
          reached.push(dependent);
        }
    }
  }
}
