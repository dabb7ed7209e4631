/** One cluster: its state, who follows whom, what is wrong with each server, and on request its history. */
import { figure } from '../../shared/format.ts';
import { anchorOf, type Cluster, labelOf, marks, type Tone } from '../model/status.ts';
import { showSeconds } from '../model/time.ts';
import type { TimeAxis } from './chart.tsx';
import { History } from './history.tsx';
import { Picture } from './picture.tsx';

function canaryText(canary: Cluster['canary']): string {
  if (canary === null) return 'no canary';
  if (canary.isFailing || canary.medianSeconds === null) return 'no recent write';
  return `${showSeconds(canary.medianSeconds)}, p99 ${showSeconds(canary.p99Seconds)}`;
}

function Facts({ cluster: { canary, conflictsPerSecond, servers, shards } }: { readonly cluster: Cluster }) {
  const lags = servers.flatMap(({ staleSeconds }) => staleSeconds ?? []);
  const notes = shards.flatMap(({ members }) => members.flatMap(({ node, notes }) => notes.map((note) => ({ node, ...note }))));
  const facts = [
    ['Canary latency', canaryText(canary)],
    ['Largest lag', lags.length === 0 ? 'not known' : showSeconds(Math.max(...lags))],
    ['Conflict rate', conflictsPerSecond === null ? 'none reported' : `${figure(conflictsPerSecond)} per second`],
  ];
  return (
    <div class="facts">
      <dl>
        {facts.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
      <ul class="notes">
        {notes.map(({ node, kind, text }) => (
          <li key={`${node} ${text}`} class={`note-${kind}`}>
            <strong>{node}</strong> {text}
          </li>
        ))}
      </ul>
    </div>
  );
}

function Servers({ cluster: { cluster, shards, servers, words } }: { readonly cluster: Cluster }) {
  const members = shards.flatMap((shard) => shard.members);
  const hasEpochs = members.some(({ epoch }) => epoch !== null);
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reachable by keys
    <section class="scrolling" tabIndex={0} aria-label={`Servers of ${cluster}`}>
      <table class="servers">
        <thead>
          <tr>
            {['server', 'role', 'follows', ...(hasEpochs ? [words.epoch] : []), words.position, 'lag'].map((head) => (
              <th key={head} scope="col">
                {head}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {members.map(({ node, role, follows, epoch, position }) => (
            <tr key={node}>
              <th scope="row">{node}</th>
              <td>{role}</td>
              <td>{follows === null ? '–' : `${follows.node ?? 'not known'} (${follows.state})`}</td>
              {hasEpochs && <td>{epoch ?? '–'}</td>}
              <td>{position ?? '–'}</td>
              <td>{showSeconds(servers.find((server) => server.node === node)?.staleSeconds)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}

interface Props {
  readonly cluster: Cluster;
  readonly tone: Tone;
  readonly axis: TimeAxis;
  readonly isOpen: boolean;
  toggle(): void;
}

export function ClusterCard({ cluster, tone, axis, isOpen, toggle }: Props) {
  const id = anchorOf(cluster.cluster);
  return (
    <section id={id} class={`card cluster tone-${tone}`} aria-label={cluster.cluster} tabIndex={-1}>
      <div class="top">
        <h2>{cluster.cluster}</h2>
        <span class="chip">
          {marks[tone]} {labelOf(cluster, tone)}
        </span>
        <button type="button" aria-expanded={isOpen} onClick={toggle}>
          {isOpen ? 'Hide details' : 'Show details'}
        </button>
      </div>
      <p class="sentence">
        {tone === 'old' && `Last seen at ${axis.clock.moment(cluster.atMs, axis.toMs)}: `}
        {cluster.sentence}
      </p>
      <div class="now">
        <Picture cluster={cluster} />
        <Facts cluster={cluster} />
      </div>
      {isOpen && <Servers cluster={cluster} />}
      {isOpen && cluster.history !== null && <History cluster={cluster} history={cluster.history} axis={axis} />}
    </section>
  );
}
