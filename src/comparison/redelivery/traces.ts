/**
 * What a repetition leaves behind in a handler that is idempotent: a record that the delivery came, and nothing that follows from it.
 * The rules go by names, so the result lists every place that they have excused.
 */
import type { Difference, Line } from '../effects/difference.ts';
import type { Fact } from '../effects/facts.ts';
import { fieldOf, isObject, leavesOf } from '../effects/values.ts';

/** Counters of deliveries, and when and how the latest one came. All names are matched in snake case. */
const TRACE_FIELDS = [
  /(^|_)(duplicates?|dupe?s?|redeliver(y|ies|ed)|replay(s|ed)?)(_|$)/,
  /(^|_)(seen|received?|delivery|delivered|webhooks?)_(count|times|total)$/,
  /(^|_)(times|num)_(seen|received|delivered)$|^(seen|deliveries)$/,
  /(^|_)(updated|modified|synced|touched|checked)(_(at|on))?$/,
  /(^|_)last_\w*(seen|received|deliver|webhook|sync|request)|^last_event(_(id|at|type))?$/,
];
const ATTEMPTS_FIELD = /attempt|retr(y|ies|ied)|^tries$/;
/** These count attempts at something else than the delivery. */
const BUSINESS_ATTEMPTS = /fail|pay|charge|billing|dunning|login|password|code/;

/** Tables and keys that are about deliveries. */
const DELIVERY_RECORDS = [
  /(^|_)(webhooks?|idempotency|dedupe?|deduplication|duplicates?|redeliveries)(_|$)/,
  /(delivery|request|access)_(logs?|attempts)/,
  /(processed|received|handled|seen|incoming|inbound|raw)_(events|deliveries|requests)/,
];
const LOG = /(^|_)(logs?|audits?)(_|$)/;
/** These may also be the data of the business, such as shipments or appointments. They count if a column is about the request. */
const MAYBE_LOG = /(^|_)(events|deliveries|attempts|inbox)(_|$)/;
const REQUEST_COLUMN = /event|delivery_id|message_id|guid|payload|webhook|signature|header|topic|received|^raw/;
/** A table of any name is a log if it has only such columns. */
const LOG_COLUMN = new RegExp(`${REQUEST_COLUMN.source}|_at$|^(id|at|ts|time|timestamp|type|body|source|provider|status|path|method|ip)$`);
/** A row in these is something that was done, or is still to be done. */
const RECORD_OF_EFFECTS = /mail|sms|notif|outbox|outgoing|usage|credit|point|ledger|ship|payment|payout|refund|charge|job|queue|task/;
const AMOUNT_COLUMN = /amount|cents|points|quantity|qty|credit|debit|total|price|balance|delta|units|tokens/;
const QUEUE = /(^|_)(jobs?|queues?|tasks?|inbox|streams?|bull|bq|pgboss|graphile|agenda)(_|$)/;
const GUARD_KEY = /(^|_)(rate|ratelimit|limiter|rl|rlflx|throttle|lock|mutex|seen|processed|nonce|events?|deliver(y|ies))(_|$)/;
const METRIC = /(^|_)(metrics?|telemetry|statsd|sentry|datadog(hq)?|logs?)(_|$)/;
const OUTCOME_COLUMN = /status|state|outcome|result|action|kind|type/;
const SKIPPED = /duplicate|ignored|skipped|replay|stale|already|noop/i;
/** A POST that only asks. */
const QUERY = /\/(search|query|quotes?|lookup|validate|verify[\w-]*|token|introspect|retrieve|get|list|access_tokens)$/i;

const snakeCase = (name: string): string =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1_$2')
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '_');

function isTraceField(path: string): boolean {
  const field = snakeCase(fieldOf(path));
  return ATTEMPTS_FIELD.test(field) ? !BUSINESS_ATTEMPTS.test(field) : TRACE_FIELDS.some((pattern) => pattern.test(field));
}

function isRead({ title, value: { body } }: Fact): boolean {
  const isGraphQlQuery = isObject(body) && typeof body.query === 'string' && /^\s*(query\b|\{)/.test(body.query);
  return isGraphQlQuery || QUERY.test(title);
}

function differOnlyInTraces(a: ReadonlyMap<string, unknown>, b: ReadonlyMap<string, unknown>): boolean {
  const paths = [...new Set([...a.keys(), ...b.keys()])].filter((path) => String(a.get(path)) !== String(b.get(path)));
  return paths.length > 0 && paths.every(isTraceField);
}

export interface Surroundings {
  /** Workers have processed the jobs, so the effect of a second job would show elsewhere. */
  readonly hasBackgroundWork: boolean;
}

class TraceFinder {
  readonly #difference: Difference;
  readonly #surroundings: Surroundings;

  constructor(difference: Difference, surroundings: Surroundings) {
    this.#difference = difference;
    this.#surroundings = surroundings;
  }

  isTrace(line: Line): boolean {
    const { fact } = line;
    if (fact.kind === 'called') return isRead(fact) || METRIC.test(snakeCase(fact.place));
    if (this.#hasOnlyTraceFields(line)) return true;
    if (fact.kind === 'read' || fact.kind === 'remembered') return false;
    return this.#isRecordOfDeliveries(fact) || this.#isJob(fact) || this.#isExpiringTrace(fact) || this.#recordsSkip(line);
  }

  #isRecordOfDeliveries(fact: Fact): boolean {
    const name = snakeCase(fact.title);
    if (DELIVERY_RECORDS.some((pattern) => pattern.test(name)) || (fact.store === 'redis' && METRIC.test(name))) return true;
    // What an operation stores as its only effect is its purpose.
    const hasOtherEffect = this.#difference.expected.some((other) => other.fact.place !== fact.place && other.fact.kind !== 'read');
    const columns = Object.keys(fact.value).map(snakeCase);
    if (!hasOtherEffect || RECORD_OF_EFFECTS.test(name) || columns.some((column) => AMOUNT_COLUMN.test(column))) return false;
    if (LOG.test(name)) return true;
    if (fact.store === 'redis') return MAYBE_LOG.test(name);
    const isAboutRequest = columns.some((column) => REQUEST_COLUMN.test(column));
    return isAboutRequest && (MAYBE_LOG.test(name) || columns.every((column) => LOG_COLUMN.test(column)));
  }

  #isJob({ place, kind }: Fact): boolean {
    return this.#surroundings.hasBackgroundWork && kind === 'inserted' && QUEUE.test(snakeCase(place));
  }

  /** A rate limit, a lock, or a cache that the repetition has filled. A stale cache shows in later reads. */
  #isExpiringTrace({ expires, place, title }: Fact): boolean {
    const { actual, expected } = this.#difference;
    const isInBoth = [actual, expected].every((lines) => lines.some(({ fact }) => fact.place === place));
    return expires && (GUARD_KEY.test(snakeCase(title)) || !isInBoth);
  }

  /** A further row that says that nothing was done. */
  #recordsSkip({ fact, leaves }: Line): boolean {
    const isFurther = fact.kind === 'inserted' && !this.#difference.missing.some((other) => other.fact.scope === fact.scope);
    return isFurther && [...leaves].some(([path, text]) => OUTCOME_COLUMN.test(snakeCase(fieldOf(path))) && SKIPPED.test(text));
  }

  /** Compares it with the same row in the other run, or else with what it held before. */
  #hasOnlyTraceFields(line: Line): boolean {
    const { extra, missing } = this.#difference;
    const { kind, scope, value, before } = line.fact;
    const alike = (lines: readonly Line[]): readonly Line[] => lines.filter(({ fact }) => fact.kind === kind && fact.scope === scope);
    const [own, others] = extra.includes(line) ? [alike(extra), alike(missing)] : [alike(missing), alike(extra)];
    const isFurtherRow = kind !== 'updated' && own.length !== others.length;
    if (!isFurtherRow && others.some(({ leaves }) => differOnlyInTraces(line.leaves, leaves))) return true;
    return kind === 'updated' && differOnlyInTraces(leavesOf(value, scope), leavesOf(before, scope));
  }
}

/** The lines of the difference between a run with a repetition and the run without it that do no harm. */
export function tracesIn(difference: Difference, surroundings: Surroundings): ReadonlySet<Line> {
  const finder = new TraceFinder(difference, surroundings);
  return new Set([...difference.extra, ...difference.missing].filter((line) => finder.isTrace(line)));
}
