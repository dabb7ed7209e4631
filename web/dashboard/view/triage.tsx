/** The first screen: a tile for every cluster, and the alerts. The watch sends both worst first. */
import { counted } from '../../shared/format.ts';
import { type Alert, anchorOf, labelOf, marks, toneOf, type Watch } from '../model/status.ts';
import type { Clock } from '../model/time.ts';

const MANY = 12;

interface Props {
  readonly watch: Watch;
  readonly isLost: boolean;
}

function alertCounts(alerts: readonly Alert[]): string {
  const count = (word: string, test: (alert: Alert) => boolean): string[] => {
    const found = alerts.filter(test).length;
    return found === 0 ? [] : [counted(found, word)];
  };
  return [
    ...count('page', ({ severity, isClearing }) => severity === 'page' && isClearing !== true),
    ...count('ticket', ({ severity, isClearing }) => severity === 'ticket' && isClearing !== true),
    ...count('clearing alert', ({ isClearing }) => isClearing === true),
  ].join(', ');
}

export function Tiles({ watch: { clusters, alerts }, isLost }: Props) {
  return (
    <nav aria-label="Clusters, worst first" class={clusters.length > MANY ? 'tiles many' : 'tiles'}>
      <ul>
        {clusters.map((cluster) => {
          const [name, tone] = [cluster.cluster, toneOf(cluster, isLost)];
          const counts = alertCounts(alerts.filter((alert) => alert.cluster === name));
          return (
            <li key={name} class={`tone-${tone}`}>
              <a href={`#${anchorOf(name)}`} title={`${name}: ${labelOf(cluster, tone)}${counts === '' ? '' : ` (${counts})`}`}>
                <strong>{name}</strong>
                <span>
                  {marks[tone]} {labelOf(cluster, tone)}
                  {counts !== '' && <span class="counts"> · {counts}</span>}
                </span>
              </a>
            </li>
          );
        })}
      </ul>
    </nav>
  );
}

function AlertRow({ alert, since }: { readonly alert: Alert; readonly since: string }) {
  const { name, cluster, severity, sentence, evidence, link, isSilenced, isClearing } = alert;
  return (
    <li class={severity === 'page' ? 'tone-fail' : 'tone-warn'}>
      <span class={isSilenced || isClearing === true ? 'chip quiet' : 'chip'}>{severity}</span>
      <div>
        <p>
          <strong>{name}</strong> in <a href={`#${anchorOf(cluster)}`}>{cluster}</a>{' '}
          <span class="muted">
            since {since}
            {isSilenced && ', silenced'}
            {isClearing === true && ', clearing: no longer seen'}
          </span>
        </p>
        <p>{sentence}</p>
        {evidence.length > 0 && (
          <details>
            <summary>Evidence</summary>
            {evidence.map((line) => (
              <p key={line} class="muted">
                {line}
              </p>
            ))}
          </details>
        )}
      </div>
      {/^https?:/.test(link) && (
        <a href={link} aria-label={`Runbook for ${name}`}>
          Runbook
        </a>
      )}
    </li>
  );
}

export function Alerts({ watch: { clusters, alerts, nowMs }, isLost, clock }: Props & { readonly clock: Clock }) {
  const pending = clusters.filter(({ cluster, state }) => state !== 'one-truth' && alerts.every((alert) => alert.cluster !== cluster));
  return (
    <section id="alerts" class="card" aria-labelledby="alerts-title">
      <h2 id="alerts-title">
        {isLost ? 'Last known alerts' : 'Alerts'} <span class="muted">{alertCounts(alerts) || 'none'}</span>
      </h2>
      <ul class="alerts">
        {alerts.map((alert) => (
          <AlertRow
            key={JSON.stringify([alert.name, alert.cluster, alert.labels])}
            alert={alert}
            since={clock.moment(alert.startsMs, nowMs)}
          />
        ))}
      </ul>
      {pending.length > 0 && (
        <p class="muted">No alert yet for {pending.map(({ cluster }) => cluster).join(', ')}: a state has to last before it alerts.</p>
      )}
    </section>
  );
}
