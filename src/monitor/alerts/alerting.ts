/** From observations to everyone who is to be told. */
import type { Observation } from '../observation.ts';
import type { Alert } from './alert.ts';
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
  /** Called when a receiver cannot be reached. */
  readonly failed: (sentence: string) => void;
}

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

export class Alerting {
  readonly #judge: AlertJudge;
  readonly #deliveries: readonly Delivery[];
  readonly #silences: readonly AlertSilence[];
  #nowMs = 0;

  constructor({ receivers, pages, rules = [], silences = [], failed }: AlertingOptions) {
    this.#judge = new AlertJudge(rulesWith(rules), linkFrom(pages));
    this.#silences = silences;
    this.#deliveries = receivers.map((receiver) => new Delivery(receiver, silences, failed));
  }

  /** The alerts that fire now, including those that are not sent to any receiver. */
  firing(): readonly FiringAlert[] {
    return this.#judge.firing().map((alert) => ({ ...alert, isSilenced: isSilenced(alert, this.#silences, this.#nowMs) }));
  }

  take(observation: Observation): void {
    this.#nowMs = observation.atMs;
    const changes = this.#judge.judge(observation);
    const firing = this.#judge.firing();
    for (const delivery of this.#deliveries) delivery.take(changes, firing, this.#nowMs);
  }

  /** Makes one attempt to send the alerts that wait to be grouped. */
  async close(): Promise<void> {
    await Promise.all(this.#deliveries.map((delivery) => delivery.close(this.#nowMs)));
  }
}
