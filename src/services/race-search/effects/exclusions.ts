/** What the comparison leaves out: what the user ignores, what services write while they are idle, and the bookkeeping of job queues. */

import { intersects, nameOfFact } from '../../dependencies/index.ts';
import type { ServiceStep } from '../../steps/index.ts';
import { hasKeys } from '../../stores/index.ts';
import type { Access } from '../../wire/index.ts';
import { EXCUSES, Excuses } from '../terms/excuse-table.ts';
import { matchesPattern } from '../terms/name-words.ts';
import { changedFields, type Fact, mapFact } from './facts.ts';
import { isObject } from './values.ts';

const JOB_FIELDS = ['name', 'data', 'payload'];

/** Background work uses the place, and no request overwrites it other than by a script, as queue libraries do. */
function isUsedAsQueue(fact: Fact, steps: readonly ServiceStep[]): boolean {
  const users = steps.filter(({ reads }) => intersects(reads, [nameOfFact(fact)]));
  const overwrites = ({ kind, accesses }: ServiceStep): boolean => kind !== 'script' && accesses.some(({ action }) => action === 'update');
  return users.some(({ isBackground }) => isBackground) && !users.some((step) => !step.isBackground && overwrites(step));
}

/** Of the queues of BullMQ, Bull, bee-queue, pg-boss, graphile-worker and Agenda only the jobs count, without their states and attempts. */
function withoutQueueState(fact: Fact, excuses: Excuses, steps: readonly ServiceStep[]): readonly Fact[] {
  if (!EXCUSES['queue-name'].words.place.test(fact.title)) return [fact];
  if (!excuses.allows(isUsedAsQueue(fact, steps) ? 'queue-state' : 'queue-name')) return [fact];
  const row = hasKeys(fact.store) ? fact.value.value : fact.value;
  if (fact.kind !== 'inserted' || !isObject(row) || (row.data ?? row.payload ?? null) === null) return [];
  return [{ ...fact, title: fact.place, keyColumns: [], value: Object.fromEntries(JOB_FIELDS.map((name) => [name, row[name] ?? null])) }];
}

function selects({ name, where }: Access, fact: Fact): boolean {
  const conditions = Object.entries(where);
  const holds = ([column, values]: (typeof conditions)[number]): boolean => values.includes(String(fact.before?.[column]));
  return intersects([`${fact.store} ${name.toLowerCase()}`], [nameOfFact(fact)]) && conditions.length > 0 && conditions.every(holds);
}

export class Exclusions {
  /** In real time: the fields in which serial runs differ from each other, as `place.field`. */
  readonly unstableTexts = new Set<string>();
  /** In real time: one step of each poll. An experiment that holds the pollers lacks them. */
  readonly polls: ServiceStep[] = [];
  readonly #patterns: readonly string[];
  readonly #usedPatterns = new Set<string>();
  /** Places, and columns as `place.column`. */
  readonly #idle = new Set<string>();
  /** The updates of the run without operations. */
  readonly #idleUpdates: Fact[] = [];

  /** `ignore` is that of the definition. */
  constructor(ignore: readonly string[]) {
    this.#patterns = ignore;
  }

  /** Takes the facts of a run without operations: heartbeats, and the work of periodic jobs. */
  learnIdle(facts: readonly Fact[]): void {
    for (const fact of this.apply(facts)) {
      const isOfColumns = fact.kind === 'updated' && !hasKeys(fact.store);
      if (isOfColumns) this.#idleUpdates.push(fact);
      for (const name of isOfColumns ? changedFields(fact).map((column) => `${fact.place}.${column}`) : [fact.place]) this.#idle.add(name);
    }
  }

  get idlePlaces(): readonly string[] {
    return [...this.#idle];
  }

  /** The entries of `ignore` that have matched nothing. */
  get unusedPatterns(): readonly string[] {
    return this.#patterns.filter((pattern) => !this.#usedPatterns.has(pattern));
  }

  /** Takes the `unusedPatterns` of another machine, on which all other entries have matched. */
  adoptUse(unused: readonly string[]): void {
    for (const pattern of this.#patterns) if (!unused.includes(pattern)) this.#usedPatterns.add(pattern);
  }

  /** Whether anything is excluded under one of these names. */
  excludes(...names: readonly string[]): boolean {
    return this.#isAlwaysExcluded(names) || names.some((name) => this.#idle.has(name));
  }

  #isAlwaysExcluded(names: readonly string[]): boolean {
    const patterns = this.#patterns.filter((pattern) => names.some((name) => matchesPattern(pattern.replace(/^https?:\/\//, ''), name)));
    for (const pattern of patterns) this.#usedPatterns.add(pattern);
    return patterns.length > 0 || names.some((name) => this.unstableTexts.has(name));
  }

  /** Whether a request has picked the row by a condition that no row of the idle work meets, as in a table of settings with a heartbeat. */
  #isOfRequest(fact: Fact, steps: readonly ServiceStep[]): boolean {
    const idle = this.#idleUpdates.filter(({ place }) => place === fact.place);
    if (idle.length === 0 || fact.kind !== 'updated') return false;
    const filters = steps.flatMap(({ isBackground, writes, accesses }) => (isBackground || writes.length === 0 ? [] : accesses));
    return filters.some((filter) => selects(filter, fact) && !idle.some((other) => selects(filter, other)));
  }

  /** With `keepsIdleWork`, data that idle services also write is not excluded. Experiments on periodic jobs compare that data. */
  apply(facts: readonly Fact[], excuses = new Excuses(), steps: readonly ServiceStep[] = [], keepsIdleWork = false): readonly Fact[] {
    const withPolls = [...steps, ...this.polls];
    const withJobs = facts.flatMap((fact) => withoutQueueState(fact, excuses, withPolls));
    return withJobs.flatMap((fact) => {
      const { place, title, scope } = fact;
      if (this.#patterns.length + this.#idle.size + this.unstableTexts.size === 0) return fact;
      if (keepsIdleWork ? this.#isAlwaysExcluded([place, title]) : this.excludes(place, title)) return [];
      const keepsIdleFields = keepsIdleWork || this.#isOfRequest(fact, steps);
      const kept = mapFact(fact, (value, path) => {
        const field = path.slice(scope.length);
        // The content of a key or a call is named without its wrapper: `cart:*.updatedAt`.
        const inner = field.replace(/^\.(value|body)\./, '.');
        const names = [place + field, title + field, place + inner, title + inner];
        return (keepsIdleFields ? this.#isAlwaysExcluded(names) : this.excludes(...names)) ? undefined : value;
      });
      return kept.kind === 'updated' && changedFields(kept).length === 0 ? [] : kept;
    });
  }
}
