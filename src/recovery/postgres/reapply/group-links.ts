/**
 * The dependencies that the SQL procedures cannot follow: those between databases, and those that a save of format 1 lacks.
 * A dry run shows which groups fit. Every group that depends on a group that does not fit is then left out of the real run.
 * The live winner may still refuse a group, so the real run has passes: a group waits until the groups that it needs are committed.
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
  /** The groups of which it is a dependent of either kind. */
  readonly needed: LinkedGroup[];
  pass: number;
  /** The result of the latest run. */
  state: ReapplyState;
  /** Set if the group is not to be tried. */
  verdict: Verdict | null;
}

/** Each pass reads the saved files again. */
const MOST_PASSES = 50;
const CIRCULAR: Verdict = { state: 'skipped', reason: 'it depends on groups that need each other, and cannot be committed together' };
const POSTPONED: Verdict = { state: 'busy', reason: 'it ends a long chain of dependencies, which the next run continues' };

const lacking = ({ saved, database }: LinkedGroup, state: ReapplyState): Verdict => ({
  state,
  reason: `it needs group ${saved.group} of ${database}, which was not put back`,
});

export class GroupLinks {
  readonly #byDatabase = new Map<string, LinkedGroup[]>();

  /** The groups of a database must come in the order of their numbers. */
  add(database: string, saved: SavedGroup): void {
    const groups = this.#byDatabase.get(database) ?? [];
    this.#byDatabase.set(database, groups);
    groups.push({ database, saved, dependents: [], knownDependents: [], needed: [], pass: 0, state: 'skipped', verdict: null });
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
      for (const group of reached)
        for (const dependent of group.verdict === null ? group.dependents : group.dependents.concat(group.knownDependents)) {
          if (dependent.state === 'earlier' || !dependent.saved.isTried || dependent.verdict !== null) continue;
          dependent.verdict = lacking(group, state);
          reached.push(dependent);
        }
    }
  }

  /** Call it once, after `propagate`. Returns the number of passes. A dry run commits nothing, and so has one. */
  schedule(isDryRun: boolean): number {
    const { all } = this;
    const isOpen = ({ state, saved, verdict }: LinkedGroup): boolean => state !== 'earlier' && saved.isTried && verdict === null;
    for (const group of all)
      for (const dependent of group.dependents.concat(group.knownDependents).filter(isOpen)) dependent.needed.push(group);
    const waiting = new Map(all.map((group) => [group, group.needed.length]));
    const ready = all.filter(({ needed }) => needed.length === 0);
    const release = (dependent: LinkedGroup, pass: number): void => {
      dependent.pass = Math.max(dependent.pass, pass);
      waiting.set(dependent, (waiting.get(dependent) as number) - 1);
      if (waiting.get(dependent) === 0) ready.push(dependent);
    };
    for (const { dependents, knownDependents, pass, state } of ready) {
      for (const dependent of dependents.filter(isOpen)) release(dependent, isDryRun || state === 'earlier' ? pass : pass + 1);
      for (const dependent of knownDependents.filter(isOpen)) release(dependent, pass);
    }
    for (const group of all) {
      if (waiting.get(group) !== 0) [group.verdict, group.pass] = [CIRCULAR, 0];
      else if (group.pass >= MOST_PASSES) [group.verdict, group.pass] = [POSTPONED, 0];
    }
    return 1 + all.reduce((last, { pass }) => Math.max(last, pass), 0);
  }

  /** The group as the SQL procedures get it in a pass. They follow only the needs within that pass. Call it in the order of the groups. */
  inPass(database: string, saved: SavedGroup, pass: number): SavedGroup {
    const group = this.get(database, saved.group);
    if (group.pass !== pass) return { ...saved, isTried: false };
    for (const needed of group.needed) {
      const state = needed.pass < pass ? needed.state : needed.verdict?.state;
      if (state === 'skipped' || state === 'busy') group.verdict ??= lacking(needed, state);
    }
    const needs = saved.needs.filter((number) => this.get(database, number).pass === pass);
    return { ...saved, needs, isTried: saved.isTried && group.verdict === null };
  }
}
