/** From observations to everyone who is to be told. */
import { checkFields, type OptionFields } from '../../../base/core/index.ts';
import type { Observation } from '../polling/observation.ts';
import { type Alert, keyOf } from './alert.ts';
import { type AlertSilence, Delivery, isSilenced, type Receiver } from './delivery.ts';
import { AlertJudge } from './judge.ts';
import { burnRules } from './objective.ts';
import type { AlertRule } from './rule.ts';
import { usualRules } from './usual-rules.ts';

export interface AlertingOptions {
  readonly receivers: readonly Receiver[];
  /** The base URL of the runbooks, such as `http://127.0.0.1:9100`. Null: links point to the installed documentation. */
  readonly pages: string | null;
  /** Additional rules. A rule replaces the built-in one of the same name. */
  readonly rules?: readonly AlertRule[];
  readonly silences?: readonly AlertSilence[];
  /** Called when a receiver cannot be reached, or `save` throws. */
  readonly failed: (sentence: string) => void;
  /** Called whenever the alerts change that receivers have not yet been told the end of. Keep them for the next process. */
  readonly save?: (open: readonly Alert[]) => void;
  /** What an earlier process saved last. Each is resolved, unless its trouble is found again. */
  readonly resumed?: readonly Alert[];
}

const RULE_FIELDS: OptionFields<AlertRule> = {
  name: 'refuse',
  when: 'refuse',
  forMs: 'refuse',
  severity: 'refuse',
  runbook: 'warn',
  link: 'warn',
};
const SILENCE_FIELDS: OptionFields<AlertSilence> = {
  alert: { otherNames: ['name'] },
  cluster: 'refuse',
  node: { otherNames: ['server'] },
  untilMs: 'refuse',
};
const ALERTING_FIELDS: OptionFields<AlertingOptions> = {
  receivers: 'refuse',
  pages: 'refuse',
  rules: 'refuse',
  silences: 'refuse',
  failed: 'refuse',
  save: 'refuse',
  resumed: 'refuse',
};

const DOCUMENT = 'docs/reference/alerts.md';

/** Returns the built-in rules, those of the objective, and the user's own. */
export const rulesWith = (own: readonly AlertRule[]): readonly AlertRule[] => [
  ...[...usualRules, ...burnRules].filter(({ name }) => own.every((rule) => rule.name !== name)),
  ...own,
];

/** The link to a rule's runbook: the rule's own link, or else its page among the built-in runbooks. */
export const linkFrom =
  (pages: string | null) =>
  ({ name, link, runbook }: AlertRule): string => {
    if (link !== undefined || runbook === undefined) return link ?? '';
    return pages === null ? `${DOCUMENT}#${name}` : `${pages.replace(/\/+$/, '')}/alerts/${name}`;
  };

export interface FiringAlert extends Alert {
  readonly isSilenced: boolean;
}

/** Changes when an alert begins, gets worse or ends, and not with its sentence. */
const summaryOf = (alerts: readonly Alert[]): string => alerts.map((alert) => `${keyOf(alert)} ${alert.severity} ${alert.endsMs}`).join();

export class Alerting {
  readonly #judge: AlertJudge;
  readonly #deliveries: readonly Delivery[];
  readonly #silences: readonly AlertSilence[];
  readonly #save: AlertingOptions['save'];
  readonly #failed: AlertingOptions['failed'];
  #saved: string;
  #cannotSave = false;
  #nowMs: number | null = null;

  constructor(options: AlertingOptions) {
    checkFields('Alerting', options, ALERTING_FIELDS);
    const { receivers, pages, rules = [], silences = [], failed, save, resumed = [] } = options;
    for (const [i, rule] of rules.entries()) checkFields('Alerting', rule, RULE_FIELDS, {}, `rules[${i}].`);
    for (const [i, silence] of silences.entries()) checkFields('Alerting', silence, SILENCE_FIELDS, {}, `silences[${i}].`);
    const firing = resumed.filter(({ endsMs }) => endsMs === null);
    this.#judge = new AlertJudge(rulesWith(rules), linkFrom(pages), firing);
    this.#silences = silences;
    this.#deliveries = receivers.map((receiver) => new Delivery(receiver, silences, failed, resumed));
    this.#save = save;
    this.#failed = failed;
    this.#saved = summaryOf(resumed);
  }

  /** The alerts that fire now, including those that are not sent to any receiver. */
  firing(): readonly FiringAlert[] {
    return this.#judge.firing().map((alert) => ({ ...alert, isSilenced: isSilenced(alert, this.#silences, this.#nowMs ?? 0) }));
  }

  take(observation: Observation): void {
    this.#nowMs = observation.atMs;
    const changes = this.#judge.judge(observation, this.#silences);
    const firing = this.#judge.firing();
    for (const delivery of this.#deliveries) delivery.take(changes, firing, observation.atMs);
    // A request leaves only after this, so no receiver has an alert that a crash would forget.
    this.#saveChanges(observation.atMs);
  }

  /** Makes one attempt to send the alerts that wait to be grouped. */
  async close(): Promise<void> {
    const nowMs = this.#nowMs;
    if (nowMs === null) return;
    await Promise.all(this.#deliveries.map((delivery) => delivery.close(nowMs)));
    this.#saveChanges(nowMs);
  }

  #saveChanges(nowMs: number): void {
    if (this.#save === undefined) return;
    const all = this.#deliveries.flatMap((delivery) => delivery.outstanding(nowMs));
    const open = [...new Map(all.map((alert) => [keyOf(alert), alert])).values()];
    const summary = summaryOf(open);
    if (summary === this.#saved) return;
    try {
      this.#save(open);
      [this.#saved, this.#cannotSave] = [summary, false];
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      if (!this.#cannotSave) this.#failed(`Alerts that end during a restart will not be resolved: ${why}.`);
      this.#cannotSave = true;
    }
  }
}
