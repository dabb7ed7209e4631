/** The section `alerts`: whom to tell, what to keep silent about, and rules of one's own. */
import type { JsonSchema, Validator } from '../../../verdicts/scenario/index.ts';
import type { AlertSilence, Receiver } from '../alerts/delivery.ts';
import { type Objective, usualObjective } from '../alerts/objective.ts';
import { httpReceiver, type ReceiverKind, receiverKinds } from '../alerts/receivers.ts';
import type { AlertRule, Threshold } from '../alerts/rule.ts';
import { type Secrets, secretFields, secretOf, text } from './secret.ts';

interface RuleInput extends Threshold {
  readonly forMs?: number;
  readonly severity?: AlertRule['severity'];
  readonly link?: string;
}

export interface AlertsInput {
  readonly to?: { readonly [kind in ReceiverKind]?: { readonly url?: string } };
  readonly silences?: readonly (Omit<AlertSilence, 'untilMs'> & { readonly until?: string })[];
  readonly rules?: { readonly [name: string]: RuleInput };
  readonly objective?: Partial<Objective>;
}

const receiverSchema: JsonSchema = {
  type: 'object',
  description: 'its address',
  properties: { url: text('the address, if it is not secret'), ...secretFields('url', 'the address') },
  additionalProperties: false,
};

const silenceSchema: JsonSchema = {
  type: 'object',
  description: 'mutes the alerts that match all of its fields; `until` alone is refused',
  properties: {
    alert: text('the name of the alert, such as split-brain'),
    cluster: text('the name of the cluster'),
    node: text('a server, as the alert names it; alerts about the whole cluster are still sent'),
    until: text('when the silence ends, such as 2027-01-31T12:00:00Z; default: never'),
  },
  additionalProperties: false,
};

const ruleSchema: JsonSchema = {
  type: 'object',
  description: 'alerts when a measure is beyond a limit; a rule replaces the built-in alert of the same name',
  properties: {
    measure: text('the name of a metric without `lightcone_`, such as staleness_seconds'),
    labels: { type: 'object', description: 'labels that the metric must have', additionalProperties: text('the value of the label') },
    over: { type: 'number', description: 'alert above it' },
    below: { type: 'number', description: 'alert below it' },
    forMs: { type: 'integer', minimum: 0, maximum: 86_400_000, description: 'how long without a break', default: 0 },
    severity: { enum: ['page', 'ticket'], description: 'page: somebody has to act at once', default: 'ticket' },
    link: text('the address of a page that says what to do'),
  },
  required: ['measure'],
  additionalProperties: false,
};

export const alertsSchema: JsonSchema = {
  type: 'object',
  description: 'where alerts are sent, besides standard output',
  properties: {
    to: {
      type: 'object',
      description: `the receivers by kind: ${receiverKinds.join(', ')}`,
      additionalProperties: false,
      properties: Object.fromEntries(receiverKinds.map((kind) => [kind, receiverSchema])),
    },
    silences: {
      type: 'array',
      maxItems: 1000,
      items: silenceSchema,
      description: 'alerts that are not sent, by `alert`, `cluster`, `node` and `until`',
    },
    rules: {
      type: 'object',
      additionalProperties: ruleSchema,
      description: 'alerts of your own by name; a rule replaces the built-in alert of the same name',
    },
    objective: {
      type: 'object',
      additionalProperties: false,
      description: 'the `share` of writes that must be visible everywhere `withinMs`; needs canaries',
      properties: {
        share: { type: 'number', minimum: 0.5, maximum: 0.999_999, description: 'the share of writes', default: usualObjective.share },
        withinMs: { type: 'integer', minimum: 1, maximum: 60_000, description: 'the time limit', default: usualObjective.withinMs },
      },
    },
  },
  additionalProperties: false,
};

export interface AlertsConfiguration {
  readonly receivers: readonly Receiver[];
  readonly silences: readonly AlertSilence[];
  readonly rules: readonly AlertRule[];
  readonly objective: Objective;
}

function receiverOf(kind: ReceiverKind, input: { readonly url?: string }, secrets: Secrets, validator: Validator): Receiver {
  const path = `alerts.to.${kind}`;
  const address = secretOf('url', { ...input }, path, secrets, validator) ?? input.url;
  return address === undefined
    ? validator.refuse(path, 'must have a `url`, `urlFile` or `urlVariable`', input)
    : httpReceiver(kind, address);
}

function ruleOf([name, rule]: readonly [string, RuleInput], validator: Validator): AlertRule {
  const { forMs = 0, severity = 'ticket', link, ...when } = rule;
  const path = `alerts.rules.${name}`;
  if (!/^[a-z][a-z0-9]*(-[a-z0-9]+)*$/.test(name)) validator.refuse(path, 'must have a name of lower-case letters and dashes', name);
  if (when.over === undefined && when.below === undefined) validator.refuse(path, 'must have `over` or `below`', rule);
  return { name, when, forMs, severity, ...(link === undefined ? {} : { link }) };
}

/** The year comes first, the month has a name, or the day cannot be a month. `Date.parse` reads 02.01.2027 as February. */
const UNAMBIGUOUS_DATE = /^\d{4}\D\d|^(?=.*\d{4}).*(jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)|^\d\d?\D(1[3-9]|[23]\d)\D\d{4}/i;

/** Throws LC_USAGE for an address, and the validator's error for anything else. */
export function alertsOf(input: AlertsInput, secrets: Secrets, validator: Validator): AlertsConfiguration {
  const { to = {}, silences = [], rules = {}, objective = {} } = input;
  return {
    receivers: receiverKinds.flatMap((kind) => (to[kind] === undefined ? [] : [receiverOf(kind, to[kind], secrets, validator)])),
    silences: silences.map(({ until, ...silence }, i) => {
      const path = `alerts.silences[${i}]`;
      const untilMs = until === undefined ? Number.POSITIVE_INFINITY : UNAMBIGUOUS_DATE.test(until) ? Date.parse(until) : Number.NaN;
      if (Number.isNaN(untilMs)) validator.refuse(`${path}.until`, 'must be a time such as 2027-01-31T12:00:00Z', until);
      if (Object.keys(silence).length === 0) validator.refuse(path, 'mutes every alert: add `alert`, `cluster` or `node`', undefined);
      return { ...silence, untilMs };
    }),
    rules: Object.entries(rules).map((entry) => ruleOf(entry, validator)),
    objective: { ...usualObjective, ...objective },
  };
}
