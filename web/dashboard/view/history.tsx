/** A cluster over the chosen time range: its state, each server's role, and the charts. */
import { figure } from '../../shared/format.ts';
import { type Cluster, stateWords } from '../model/status.ts';
import { minuteMarks, showSeconds } from '../model/time.ts';
import { Chart, type TimeAxis } from './chart.tsx';

type Past = NonNullable<Cluster['history']>;
interface Props {
  readonly cluster: Cluster;
  readonly history: Past;
  readonly axis: TimeAxis;
}
interface Band {
  readonly name: string;
  readonly spans: readonly { readonly fromMs: number; readonly toMs: number; readonly text: string; readonly look: string }[];
}

const MOST_ROWS = 100;

function bandsOf({ cluster: { atMs, words }, history: { states, roles }, axis }: Props): readonly Band[] {
  const band = (name: string, changes: readonly (readonly [number, string, string])[]): Band => ({
    name,
    spans: changes
      .map(([fromMs, text, look], i) => ({ fromMs, toMs: changes[i + 1]?.[0] ?? atMs, text, look }))
      .filter(({ toMs }) => toMs >= axis.fromMs),
  });
  return [
    band(
      'state',
      states.map(([ms, state, status]) => [ms, stateWords[state], `tone-${status}`]),
    ),
    ...roles.map(({ node, changes }) =>
      band(
        node,
        changes.map(([ms, role, epoch, kind]) => [
          ms,
          `${role}${kind === 'blocked-primary' ? ', no writes' : ''}${epoch === null ? '' : `, ${words.epoch} ${epoch}`}`,
          `kind-${kind}`,
        ]),
      ),
    ),
  ];
}

function Bands({ bands, axis: { fromMs, toMs, clock } }: { readonly bands: readonly Band[]; readonly axis: TimeAxis }) {
  const share = (ms: number): number => (100 * Math.max(0, ms - fromMs)) / (toMs - fromMs);
  return (
    <div class="bands" role="img" aria-label="State and roles over time; the table below has the same">
      {bands.map(({ name, spans }, i) => [
        <span key={`name ${i}`} title={name}>
          {name}
        </span>,
        <div key={`band ${i}`}>
          {spans.map((span) => (
            <b
              key={span.fromMs}
              class={span.look}
              title={`${clock.time(span.fromMs)} ${span.text}`}
              style={{ left: `${share(span.fromMs)}%`, width: `${share(span.toMs) - share(span.fromMs)}%` }}
            >
              {span.text}
            </b>
          ))}
        </div>,
      ])}
      <span />
      <div class="ticks">
        {minuteMarks(fromMs, toMs, 5)
          .filter((ms) => Math.abs(share(ms) - 50) < 42)
          .map((ms) => (
            <span key={ms} style={{ left: `${share(ms)}%` }}>
              {clock.time(ms).slice(0, 5)}
            </span>
          ))}
      </div>
    </div>
  );
}

function Changes({ bands, axis: { clock } }: { readonly bands: readonly Band[]; readonly axis: TimeAxis }) {
  const changes = bands.flatMap(({ name, spans }) => spans.map((span) => ({ name, ...span }))).sort((a, b) => b.fromMs - a.fromMs);
  return (
    <details>
      <summary>Changes as a table</summary>
      <table>
        <thead>
          <tr>
            <th scope="col">when ({clock.zone})</th>
            <th scope="col">what</th>
            <th scope="col">from then on</th>
          </tr>
        </thead>
        <tbody>
          {changes.slice(0, MOST_ROWS).map(({ name, fromMs, text }) => (
            <tr key={`${name} ${fromMs}`}>
              <td>{clock.time(fromMs)}</td>
              <td>{name}</td>
              <td>{text}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </details>
  );
}

export function History(props: Props) {
  const { cluster, history, axis } = props;
  const bands = bandsOf(props);
  const { times, servers } = cluster.ages;
  const lags = servers.map(({ node, seconds }) => ({ label: node, values: seconds })).sort((a, b) => (a.label < b.label ? -1 : 1));
  const canary = [
    { label: 'slowest write', values: history.writeSeconds },
    { label: 'slowest read', values: history.readSeconds },
  ];
  const conflicts = [{ label: 'per second', values: history.conflictsPerSecond }];
  const noCanary = cluster.canary === null ? 'Not measured: this cluster has no canary.' : 'No operation succeeded in this range.';
  return (
    <>
      <h3>State and roles</h3>
      <Bands bands={bands} axis={axis} />
      <Changes bands={bands} axis={axis} />
      <div class="charts">
        <Chart
          title="Replication lag"
          empty="Not known in this range."
          lines={lags}
          least={1}
          show={showSeconds}
          times={times}
          axis={axis}
        />
        <Chart title="Canary latency" empty={noCanary} lines={canary} least={0.001} show={showSeconds} times={times} axis={axis} />
        <Chart
          title="Conflict rate"
          empty="None reported. A service reports them with trackConflicts."
          lines={conflicts}
          least={1}
          show={(value) => (value == null ? '–' : figure(value))}
          times={times}
          axis={axis}
        />
      </div>
    </>
  );
}
