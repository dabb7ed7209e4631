/** Alerts in the words of those who receive them. */
import { createHash } from 'node:crypto';
import { type Alert, keyOf } from './alert.ts';

/** Alerts of one cluster that are sent in one message. */
export interface AlertGroup {
  readonly cluster: string;
  readonly alerts: readonly Alert[];
}

/** `LightconeSplitBrain`, as alerts are named at Prometheus. */
export const alertName = (name: string): string =>
  `Lightcone${name.replace(/(?:^|-)(\w)/g, (_found, letter: string) => letter.toUpperCase())}`;

const time = (ms: number): string => new Date(ms).toISOString();
/** What stands for "not over" at Alertmanager. */
const NEVER = '0001-01-01T00:00:00Z';

const labelsOf = ({ name, cluster, severity, labels }: Alert): { readonly [label: string]: string } => ({
  ...labels,
  alertname: alertName(name),
  cluster,
  severity,
});

/** Null for a page of the documentation: others need a whole address. */
const addressOf = ({ link }: Alert): string | null => (/^https?:/.test(link) ? link : null);
const generatorOf = (alert: Alert): { readonly generatorURL?: string } => {
  const generatorURL = addressOf(alert);
  return generatorURL === null ? {} : { generatorURL };
};

const annotationsOf = ({ sentence, evidence, link }: Alert): { readonly [name: string]: string } => ({
  summary: sentence,
  runbook_url: link,
  ...(evidence.length === 0 ? {} : { description: evidence.join('\n') }),
});

/** For `POST /api/v2/alerts`. An alert is over there when `untilMs` has passed and nobody has repeated it. */
export const alertmanagerBody = ({ alerts }: AlertGroup, untilMs: number): unknown =>
  alerts.map((alert) => ({
    labels: labelsOf(alert),
    annotations: annotationsOf(alert),
    startsAt: time(alert.startsMs),
    endsAt: time(alert.endsMs ?? untilMs),
    ...generatorOf(alert),
  }));

function common(all: readonly { readonly [name: string]: string }[]): { readonly [name: string]: string } {
  const [first = {}, ...others] = all;
  return Object.fromEntries(Object.entries(first).filter(([name, text]) => others.every((each) => each[name] === text)));
}

/** What Alertmanager sends to a webhook (version 4), so that the same programs understand both. */
export function webhookBody({ cluster, alerts }: AlertGroup): unknown {
  return {
    version: '4',
    groupKey: `{}:{cluster=${JSON.stringify(cluster)}}`,
    truncatedAlerts: 0,
    status: alerts.some(({ endsMs }) => endsMs === null) ? 'firing' : 'resolved',
    receiver: 'lightcone',
    groupLabels: { cluster },
    commonLabels: common(alerts.map(labelsOf)),
    commonAnnotations: common(alerts.map(annotationsOf)),
    externalURL: (alerts[0] === undefined ? null : addressOf(alerts[0]))?.replace(/\/alerts\/.*$/, '') ?? '',
    alerts: alerts.map((alert) => ({
      status: alert.endsMs === null ? 'firing' : 'resolved',
      labels: labelsOf(alert),
      annotations: annotationsOf(alert),
      startsAt: time(alert.startsMs),
      endsAt: alert.endsMs === null ? NEVER : time(alert.endsMs),
      ...generatorOf(alert),
      fingerprint: createHash('sha256').update(keyOf(alert)).digest('hex').slice(0, 16),
    })),
  };
}

function duration(ms: number): string {
  const seconds = Math.round(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  return seconds < 7200 ? `${Math.round(seconds / 60)} min` : `${Math.round(seconds / 3600)} h`;
}

const plain = ({ name, cluster, severity, startsMs, endsMs, sentence, link }: Alert): string =>
  endsMs === null
    ? `ALERT ${name} (${severity}) ${cluster}: ${sentence} ${link}`
    : `OVER ${name} (${severity}) ${cluster}, after ${duration(endsMs - startsMs)}: ${sentence}`;

/** Formats each alert as one log line. `grep split.brain` finds such lines. */
export const logLines = ({ alerts }: AlertGroup, nowMs: number): readonly string[] =>
  alerts.map((alert) => `${time(nowMs)} ${plain(alert).replace(/\s+/g, ' ')}`);

/** Formats each alert as one line of JSON. */
export const jsonLines = ({ alerts }: AlertGroup, nowMs: number): readonly string[] =>
  alerts.map(({ name, startsMs, endsMs, ...more }) =>
    JSON.stringify({
      time: time(nowMs),
      event: endsMs === null ? 'alert' : 'alert-over',
      alert: name,
      ...more,
      startsAt: time(startsMs),
      endsAt: endsMs === null ? null : time(endsMs),
    }),
  );

/** For HTML, and for Slack, which takes the same. */
export const escaped = (text: string): string => text.replace(/&/g, '&amp;').replace(/</g, '&lt;').replace(/>/g, '&gt;');

/** For an incoming webhook of Slack, and of others that take its format. */
export const slackBody = ({ alerts }: AlertGroup): unknown => ({
  text: alerts
    .map((alert) => {
      const { endsMs, startsMs, name, severity, cluster, sentence, evidence } = alert;
      const address = addressOf(alert);
      const head = `*${escaped(name)}* (${severity}) ${escaped(cluster)}`;
      if (endsMs !== null) return `:white_check_mark: ${head} is over after ${duration(endsMs - startsMs)}.`;
      const sign = severity === 'page' ? ':rotating_light:' : ':warning:';
      return [
        `${sign} ${head}: ${escaped(sentence)}`,
        ...evidence.map((line) => `• ${escaped(line)}`),
        ...(address === null ? [] : [`<${encodeURI(address)}|What to do>`]),
      ].join('\n');
    })
    .join('\n\n'),
});
