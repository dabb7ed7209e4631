/** What an experiment has left behind, as a list of facts: changed rows and keys, outside calls, and what later reads returned. */

import type { Change, Json, JsonObject } from '../../database-changes/index.ts';
import { type Experiment, type Outcome, resultInWords } from '../../experiments/index.ts';
import { libraryNamed } from '../../queues/index.ts';
import { hasKeys, rulesOf } from '../../stores/index.ts';
import { withoutValues } from '../../wire/index.ts';
import type { Excuses } from '../terms/excuse-table.ts';
import { expand, expandFields, mapFields } from './values.ts';

export interface Fact {
  readonly kind: 'inserted' | 'updated' | 'deleted' | 'called' | 'remembered' | 'read';
  /** The database, or `host`, `stub` or `probe`. */
  readonly store: string;
  /** The table, the pattern of the key, or the host. It is part of a finding's name. */
  readonly place: string;
  /** For a reader: the table, the key, or the method and address of a call. */
  readonly title: string;
  /** Begins the paths of its values. It is the same in every run, even if a key is random. */
  readonly scope: string;
  /** The row as it is now, or as it was when it was deleted. */
  readonly value: JsonObject;
  /** Of an update. */
  readonly before: JsonObject | null;
  readonly keyColumns: readonly string[];
  /** A key with a time to live. */
  readonly expires: boolean;
}

export const plainFact = (kind: Fact['kind'], store: string, place: string, value: JsonObject): Fact => ({
  kind,
  store,
  place,
  title: place,
  scope: `${store} ${place}`,
  value,
  before: null,
  keyColumns: [],
  expires: false,
});

/** A key that expires so soon is as good as gone. */
const SHORT_LIFE_MS = 5000;

const kindOf = ({ before, after }: Change): Fact['kind'] => (after === null ? 'deleted' : before === null ? 'inserted' : 'updated');

function factOfKey(change: Change, durationMs: number, excuses: Excuses): readonly Fact[] {
  const { store, table: key, before, after } = change;
  const { type, ttlMs } = (after ?? before) as { readonly type: string; readonly ttlMs: number | null };
  if (ttlMs !== null && ttlMs <= SHORT_LIFE_MS + (after === null ? durationMs : 0) && excuses.allows('short-lived-key')) return [];
  const contentOf = (entry: JsonObject): JsonObject => ({ key, value: expand(entry.value ?? null), expires: entry.ttlMs !== null });
  const segments = key.split(':');
  return [
    {
      ...plainFact(kindOf(change), store, withoutValues(key), contentOf((after ?? before) as JsonObject)),
      title: key,
      scope: `${store} ${segments.length > 1 ? withoutValues(segments[0] as string) : ''} ${segments.length} ${type}`,
      before: before !== null && after !== null ? contentOf(before) : null,
      expires: ttlMs !== null,
    },
  ];
}

export function factsOfChanges(changes: readonly Change[], durationMs: number, excuses: Excuses): readonly Fact[] {
  return changes.flatMap((change) => {
    const { store, table, keyColumns, before, after } = change;
    if (hasKeys(store)) return factOfKey(change, durationMs, excuses);
    const fact = plainFact(kindOf(change), store, table, expandFields((after ?? before) as JsonObject));
    return { ...fact, keyColumns, before: before !== null && after !== null ? expandFields(before) : null };
  });
}

/** The jobs whose queueing was committed, but that were never seen to run. A broker's waiting messages are already in `changes`. */
export function factsOfWaitingJobs({ steps, jobs = [] }: Outcome, started: ReadonlySet<string>): readonly Fact[] {
  const hasRun = (name: string): boolean => started.has(name) || jobs.some((job) => job.name === name && job.hasStarted);
  return steps.flatMap(({ queues, peer, isInTransaction, connection }, i) => {
    if (queues === undefined || hasRun(queues.name) || libraryNamed(queues.library)?.jobs === undefined || rulesOf(peer).model === 'queues')
      return [];
    const end = isInTransaction ? steps.slice(i).find((step) => step.connection === connection && !step.isInTransaction) : steps[i];
    return end === undefined || end.isRollback ? [] : plainFact('inserted', 'queue', `jobs ${queues.name}`.replace(/\W+/g, '-'), {});
  });
}

export const factsOfProbes = ({ probes }: Experiment, { probeAnswers }: Outcome): readonly Fact[] =>
  probes.map(({ operation, instance }, i) => {
    const { status = null, body = null } = probeAnswers[i] ?? {};
    return plainFact('read', 'probe', operation, { instance, status, body: expand(body) });
  });

/** The answers in a replay of the whole recording. The text of a refusal is left out. */
export const factsOfReplay = ({ schedule, calls }: Experiment, { answers }: Outcome): readonly Fact[] =>
  (schedule.kind === 'replay' ? answers : []).map(({ id, ok, status, body }) => {
    const operation = calls.find((call) => call.id === id)?.operation ?? '';
    const sent = ok ? 'success' : resultInWords({ status, error: null });
    return plainFact('read', 'answer', operation, { call: id, result: sent, ...(ok && { body: expand(body) }) });
  });

/** The same fact with changed or removed fields, in both of its rows. */
export const mapFact = (fact: Fact, change: (value: Json, path: string) => Json | undefined): Fact => ({
  ...fact,
  value: mapFields(fact.value, fact.scope, change),
  before: fact.before && mapFields(fact.before, fact.scope, change),
});

/** The columns or fields that an update has changed. */
export const changedFields = ({ value, before }: Fact): readonly string[] =>
  before === null
    ? []
    : Object.keys({ ...before, ...value }).filter((name) => JSON.stringify(before[name]) !== JSON.stringify(value[name]));
