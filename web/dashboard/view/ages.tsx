/** How old what the servers showed was, over the last hour. */
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import type { PageCluster } from '../../../src/monitor/index.ts';
import { showDuration } from '../../report/model/format.ts';
import { okabeIto, type Theme } from '../../report/view/palette.ts';
import { useWidth } from '../../report/view/state.ts';
import { clockTime } from '../model/beliefs.ts';

const HEIGHT = 180;
/** Each line differs by its dashes, too. */
const lines = [
  [okabeIto.blue, []],
  [okabeIto.vermillion, [8, 4]],
  [okabeIto.green, [2, 3]],
  [okabeIto.orange, [12, 3, 2, 3]],
  [okabeIto.purple, [4, 4]],
  [okabeIto.sky, [16, 4]],
  [okabeIto.yellow, [1, 4]],
  [okabeIto.green, [20, 4, 4, 4]],
] as const;

const seconds = (value: number | null | undefined): string => (value == null ? '–' : value === 0 ? '0 s' : showDuration(value * 1000));

function options(nodes: readonly string[], theme: Theme, width: number): uPlot.Options {
  const axis = { stroke: theme.muted, grid: { stroke: theme.line, width: 1 }, ticks: { stroke: theme.line, width: 1 } };
  const series = nodes.map((label, i): uPlot.Series => {
    const [stroke, dash] = lines[i % lines.length] as (typeof lines)[number];
    return { label, stroke, dash: [...dash], width: 2, value: (_, value) => seconds(value) };
  });
  return {
    width,
    height: HEIGHT,
    legend: { live: true },
    cursor: { drag: { x: false, y: false } },
    scales: { y: { range: (_, __, max) => [0, Math.max(1, (max ?? 0) * 1.05)] } },
    series: [{ label: 'time', value: (_, at) => (at == null ? '–' : clockTime(at * 1000)) }, ...series],
    axes: [
      { ...axis, values: (_, marks) => marks.map((at) => clockTime(at * 1000, false)) },
      { ...axis, size: 64, values: (_, marks) => marks.map(seconds) },
    ],
  };
}

export function Ages({ cluster, theme }: { readonly cluster: PageCluster; readonly theme: Theme }) {
  const holder = useRef<HTMLDivElement>(null);
  const place = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot | null>(null);
  const width = useWidth(holder);
  const { times, servers } = cluster.ages;
  const nodes = servers.map(({ node }) => node);
  const data = [times.map((ms) => ms / 1000), ...servers.map((server) => server.seconds)] as unknown as uPlot.AlignedData;
  const newest = useRef(data);
  newest.current = data;
  const names = nodes.join('\n');
  useEffect(() => {
    if (place.current === null || width === 0 || names === '') return undefined;
    const made = new uPlot(options(names.split('\n'), theme, width), newest.current, place.current);
    chart.current = made;
    made.ctx.canvas.setAttribute('role', 'img');
    made.ctx.canvas.setAttribute('aria-label', 'Age of what the servers showed; the table of servers has the latest values');
    return () => {
      made.destroy();
      chart.current = null;
    };
  }, [names, theme, width]);
  useEffect(() => chart.current?.setData(newest.current));
  return (
    <div ref={holder}>
      <h3>Age of what servers show</h3>
      {names === '' ? (
        <p class="muted">Not known: that needs one leader and a server that follows it.</p>
      ) : (
        <div ref={place} class="chart" />
      )}
    </div>
  );
}
