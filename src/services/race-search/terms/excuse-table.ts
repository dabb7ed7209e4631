/**
 * Every reason for which a difference from all serial runs is no finding. An `argument` holds for any service. A `guess` rests on a
 * name or a habit, so the difference goes to "To review". excuses.test.ts has an example and a counterexample of each entry.
 */

interface Excuse {
  readonly basis: 'argument' | 'guess';
  /** A clause that says why the difference is, or may be, harmless. */
  readonly reason: string;
  /** Patterns for the names that the rule recognizes. A name may move a difference to review, but never makes a finding by itself. */
  readonly words?: { readonly [role: string]: RegExp };
}

const VERSION = /^(__v|_?rev|(lock_?|row_?)?version|revision)$/i;
const REQUEST_COLUMN = /event|delivery_id|message_id|guid|payload|webhook|signature|header|topic|received|^raw/;

export const EXCUSES = {
  'short-lived-key': { basis: 'argument', reason: 'the key expires within 5 s' },
  'cache-miss': { basis: 'argument', reason: 'a reading operation fills the missing key again' },
  'unread-key': { basis: 'argument', reason: 'a later read does not use the cached key, for example because the key has a newer version' },
  'queue-state': {
    basis: 'argument',
    reason:
      'the same jobs were added to the queue of a known library, a worker was seen to use it, and the effects of the jobs are compared',
  },
  'lost-job': {
    basis: 'argument',
    reason: 'the queue library does not run an interrupted job again, and a note in the report says so',
    words: { inProgress: /^(processing|running|started|in[_ -]?progress|working|sending|importing|exporting|generating|locked|claimed)$/ },
  },
  'assigned-name': { basis: 'argument', reason: 'the value is the name of an instance, or an id that a stub or SQLite has assigned' },
  'idempotency-key': {
    basis: 'argument',
    reason: 'equal calls with the same idempotency header got the same answer, so they have the effect of one call',
    words: { header: /idempoten/i },
  },
  'replaced-resource': { basis: 'argument', reason: 'of several PUT or DELETE calls to one address, only the last counts' },
  'repeated-delete': { basis: 'argument', reason: 'equal DELETE requests ask for the same end state, and their answers have no content' },
  'requests-take-turns': { basis: 'argument', reason: 'an operation of several requests need not be atomic' },

  'same-end-state': {
    basis: 'guess',
    reason: 'equal requests may only ask for the same end state',
    words: {
      version: VERSION,
      reference: /(^|_)id$|[a-z]Id$/,
      supply: /^(available_?)?(stock|inventory|quantity|qty|seats|tickets)_?(left|available|remaining|count|quantity)?$/i,
      tracing: /request|trace|correlation|etag/i,
    },
  },
  'stale-form': {
    basis: 'guess',
    reason: 'two forms have sent back the same number, which may be a version or a position, not an identifier',
  },
  'checked-again': {
    basis: 'guess',
    reason: 'the later flow has stored other values than alone, so its last request may have checked again',
  },
  removal: {
    basis: 'guess',
    reason: 'both calls seem to remove something',
    words: { request: /delete|remove|cancel|revoke|leave|log_?-?out|sign_?-?out|^un[a-z]|\/un[a-z]|close|reject|archive|disable|clear/i },
  },
  'newer-answer': {
    basis: 'guess',
    reason: 'an answer may show the work of another request that is in progress',
    words: {
      /** The field name of a number that is neither an amount nor a count. */
      identifier:
        /(^|_)(id|no|num|number|seq|sequence|serial|position|slot|seat|ticket|code|token|key)$|[a-z](Id|No|Number|Code|Token|Key)$/,
      /** A path that leads to another resource, or to the newest of its kind. */
      reference: /\._?(links|latest|last|newest|previous|predecessor)([._-]|[A-Z])/,
    },
  },
  'unusual-answer': {
    basis: 'guess',
    reason: 'the answer is unlike that of any success, so it may be a refusal',
    words: { code: /code$|status$|^(err_?no|error|state|ret|result|ok|success|flag|rc|)$/i },
  },
  'server-error': { basis: 'guess', reason: 'nothing is damaged, and the client may try again after a timeout or a conflict' },
  'handled-error': { basis: 'guess', reason: 'the service may have handled the error, or the test paused the other request too long' },
  'overlapping-jobs': {
    basis: 'guess',
    reason: 'the same happens after serial requests, if the job of one overlaps the next request or its job',
  },
  'deadlock-retried': { basis: 'guess', reason: 'the service tried again, and ended well' },

  'queue-name': {
    basis: 'guess',
    reason: 'the place is named like the queue of a known library, and the same jobs were added',
    words: { place: /^(\{?(bull|bq)\}?:|pgboss\.|graphile_worker\.|agendaJobs$)/ },
  },
  'version-field': { basis: 'guess', reason: 'the field is named like a version', words: { field: VERSION } },
  'attempts-field': {
    basis: 'guess',
    reason: 'the field is named like a count of attempts',
    words: { field: /attempt|retr(y|ies|ied)|^tries$|deliveries|conflicts/i },
  },
  'recovery-field': {
    basis: 'guess',
    reason: 'the field is named like a lease or a last error',
    words: {
      field:
        /last_?error|^error|lease|lock(ed)?_?(at|until|by|token)|claimed_?(at|until)|recover|fenc|(run|visible|available)_?(at|after)/i,
    },
  },
  'process-field': {
    basis: 'guess',
    reason: 'the field seems to name a process',
    words: {
      field: /^(worker|instance|host|pid|node|server|consumer|pod)_?(id|name)?$|(locked|leased|claimed|processed|handled|served)_?by$/i,
    },
  },
  'counter-gap': {
    basis: 'guess',
    reason: 'the numbers seem to come from a counter, and none is handed out twice',
    words: {
      counter: /seq|counter|next|last_?(id|no|num|val)|serial|[:_.]ids?\b|number|fenc|epoch|generation|ticket/i,
      sequence: /seq|next_?(id|no|num|val)|last_?(id|no|num|val)|serial/i,
    },
  },
  'skipped-row': {
    basis: 'guess',
    reason: 'a call has taken another free row, because a refused call had locked the first',
  },
  'row-reference': {
    basis: 'guess',
    reason: 'the column is named like a reference to a row that SQLite has numbered',
    words: { field: /(^|_)id$|Id$/ },
  },
  'expiring-leftover': { basis: 'guess', reason: 'a call that fails may leave a lock or use up a rate limit, and the key expires' },
  'session-store': {
    basis: 'guess',
    reason: "the recorded requests seem to differ only in a framework's session, which the last request of a browser overwrites",
    words: {
      place: /(^|[^a-z])sess(ions?)?($|[^a-z])/i,
      field: /^(sess|session|(sess(ion)?_?)?data|payload|attribute_bytes|max_inactive_interval)$/i,
      cache: /cache/i,
      cacheKey: /((^|[^a-zA-Z])s|S)essions?($|[^a-z])/,
    },
  },
  'page-row': { basis: 'guess', reason: 'page views add such rows too, so the page of the refusal may have added them, as for its forms' },
  'refusal-record': { basis: 'guess', reason: 'the row seems to log a refused request, and the calls only append to its table' },
  'missing-expiring-key': { basis: 'guess', reason: 'a key with a time to live may be a cache' },
  'given-up-row': {
    basis: 'guess',
    reason: 'the row seems to record an attempt that was given up',
    words: {
      field: /status|state|outcome|result|action|event|type/i,
      value: /fail|cancel|abort|expired|void|reject|denied|refus|conflict|releas|refund|revers|compensat|abandon|supersed|duplicate/i,
    },
  },
  'unused-credential': {
    basis: 'guess',
    reason: 'the row seems to be a credential that its client never got, and that expires',
    words: { table: /token|verification|session|otp|nonce/i, field: /expir/i },
  },

  'compensated-call': {
    basis: 'guess',
    reason: 'another call seems to take the further call back',
    words: { call: /^DELETE |refund|cancel|void|release|revers/i },
  },
  'repeated-notification': {
    basis: 'guess',
    reason: 'the call is named like a notification, which nobody can send exactly once',
    words: { call: /mail|smtp|sendgrid|postmark|resend|twilio|notif|sms|slack|push|analytics|metrics|track|hook|\blogs?\b/i },
  },
  'repeated-query': {
    basis: 'guess',
    reason: 'the call seems only to ask',
    words: {
      afterFault: /\/(search|query|quotes?|lookup|validate|verify|token)$/i,
      afterRedelivery: /\/(search|query|quotes?|lookup|validate|verify[\w-]*|token|introspect|retrieve|get|list|access_tokens)$/i,
    },
  },
  'message-id': {
    basis: 'guess',
    reason: 'the calls carry an id by which their receiver may drop a repetition',
    words: { key: /idempoten|dedup|(event|message|delivery|webhook)-id$/i, afterFault: /^((event|message|msg|delivery)_?)?id$/i },
  },
  'replacing-patch': {
    basis: 'guess',
    reason: 'a PATCH seems to replace what an earlier PATCH has set',
    words: { adding: /\b(add|append|push|inc|increment|delta)(\b|[A-Z_])/ },
  },
  'versioned-call': {
    basis: 'guess',
    reason: 'the calls carry a version by which their receiver may drop a late update',
    words: { field: /version|revision|(^|[._])seq|updated_?at/i },
  },
  'failed-job': { basis: 'guess', reason: 'the job is retried, and its retry succeeds' },
  'reordered-call': { basis: 'guess', reason: 'the receiver may not depend on the order of these calls' },
  'missing-effect': { basis: 'guess', reason: 'nothing has happened twice, and the service may be right to give up after the failure' },
  'call-in-flight': { basis: 'guess', reason: 'the late write was refused, and no fence can stop a call that is already under way' },
  'stalled-statement': { basis: 'guess', reason: 'a statement seldom takes as long as this lock lasts' },
  'per-instance': {
    basis: 'guess',
    reason: 'each instance may be meant to do this for itself',
    words: {
      place:
        /(^|_)(heartbeats?|health\w*|ping|alive|instances?|nodes?|workers?|process(es)?|stats|logs?|(job|task|cron)_(runs?|executions?|history))(_|$)/,
    },
  },
  'old-answer': { basis: 'guess', reason: 'no stored data is wrong, and the answer may be allowed to stay stale for that long' },
  'skipped-event': { basis: 'guess', reason: 'the handler may have skipped the older event, or the rows may be a history of the events' },
  'other-input': { basis: 'guess', reason: 'a third party was asked once more, and gave another answer' },

  // The words of the following entries are matched in snake case.
  'answer-origin': {
    basis: 'guess',
    reason: 'the field seems to say which cache, database or process has answered',
    words: {
      field:
        /(^|_)(cached?|hits?|miss(es)?|source|replica|uptime|pid|host(name)?)(_|$)|(served|read)_(by|from)|^(instance|node|server|worker)(_id)?$/,
    },
  },
  'delivery-field': {
    basis: 'guess',
    reason: 'the field seems to record how often or when a request came',
    words: {
      duplicates: /(^|_)(duplicates?|dupe?s?|redeliver(y|ies|ed)|replay(s|ed)?)(_|$)/,
      count:
        /(^|_)(seen|received?|delivery|delivered|webhooks?)_(count|times|total)$|(^|_)(times|num)_(seen|received|delivered)$|^(seen|deliveries)$/,
      latest:
        /(^|_)(updated|modified|synced|touched|checked)(_(at|on))?$|(^|_)last_\w*(seen|received|deliver|webhook|sync|request)|^last_event(_(id|at|type))?$/,
      attempts: /attempt|retr(y|ies|ied)|^tries$/,
      businessAttempts: /fail|pay|charge|billing|dunning|login|password|code/,
    },
  },
  'delivery-record': {
    basis: 'guess',
    reason: 'the place seems to be a log of the requests that came',
    words: {
      deliveries:
        /(^|_)(webhooks?|idempotency|dedupe?|deduplication|duplicates?|redeliveries)(_|$)|(delivery|request|access)_(logs?|attempts)|(processed|received|handled|seen|incoming|inbound|raw)_(events|deliveries|requests)/,
      log: /(^|_)(logs?|audits?)(_|$)/,
      logOrBusiness: /(^|_)(events|deliveries|attempts|inbox)(_|$)/,
      requestColumn: REQUEST_COLUMN,
      logColumn: new RegExp(`${REQUEST_COLUMN.source}|_at$|^(id|at|ts|time|timestamp|type|body|source|provider|status|path|method|ip)$`),
      business: /mail|sms|notif|outbox|outgoing|usage|credit|point|ledger|ship|payment|payout|refund|charge|job|queue|task/,
      amountColumn: /amount|cents|points|quantity|qty|credit|debit|total|price|balance|delta|units|tokens/,
    },
  },
  metric: {
    basis: 'guess',
    reason: 'the key or host is named like a metric',
    words: { place: /(^|_)(metrics?|telemetry|statsd|sentry|datadog(hq)?|logs?)(_|$)/ },
  },
  'repeated-job': {
    basis: 'guess',
    reason: 'the place seems to be a queue, and the further job has had no effect',
    words: { place: /(^|_)(jobs?|queues?|tasks?|inbox|streams?|bull|bq|pgboss|graphile|agenda)(_|$)/ },
  },
  'expiring-trace': {
    basis: 'guess',
    reason: 'the key expires, and seems to be a rate limit, a lock or a cache',
    words: { key: /(^|_)(rate|ratelimit|limiter|rl|rlflx|throttle|lock|mutex|seen|processed|nonce|events?|deliver(y|ies))(_|$)/ },
  },
  'skip-record': {
    basis: 'guess',
    reason: 'the row seems to say that the repetition was skipped',
    words: { field: /status|state|outcome|result|action|kind|type/, value: /duplicate|ignored|skipped|replay|stale|already|noop/i },
  },
} as const satisfies { readonly [id: string]: Excuse };

export type ExcuseId = keyof typeof EXCUSES;

export const snakeCase = (name: string): string =>
  name
    .replace(/([a-z\d])([A-Z])/g, '$1_$2')
    .toLowerCase()
    .replace(/[^a-z\d]+/g, '_');

export const isGuess = (id: ExcuseId): boolean => EXCUSES[id].basis === 'guess';

/** The excuses that one judgement may use. A rule asks only after it has matched, so the judgement also shows which were used. */
export class Excuses {
  readonly used = new Set<ExcuseId>();
  readonly #isAllowed: (id: ExcuseId) => boolean;

  constructor(isAllowed: (id: ExcuseId) => boolean = () => true) {
    this.#isAllowed = isAllowed;
  }

  allows(id: ExcuseId): boolean {
    const isAllowed = this.#isAllowed(id);
    if (isAllowed) this.used.add(id);
    return isAllowed;
  }
}

/** A strict comparison that ignores only the bookkeeping of a queue, which differs in every run. */
export const onlyQueueState = (): Excuses => new Excuses((id) => id === 'queue-state');
