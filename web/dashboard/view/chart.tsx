/** Lines over the chosen time range. */
import { useEffect, useRef } from 'preact/hooks';
import uPlot from 'uplot';
import 'uplot/dist/uPlot.min.css';
import { okabeIto, type Theme } from '../../shared/palette.ts';
import { useWidth } from '../../shared/use-width.ts';
import { type Clock, minuteMarks } from '../model/time.ts';

export interface TimeAxis {
  readonly clock: Clock;
  readonly theme: Theme;
  readonly fromMs: number;
  readonly toMs: number;
}

interface Props {
  readonly title: string;
  /** What is said in place of a chart without values. */
  readonly empty: string;
  readonly times: readonly number[];
  readonly lines: readonly { readonly label: string; readonly values: readonly (number | null)[] }[];
  /** The least top of the scale. */
  readonly least: number;
  readonly axis: TimeAxis;
  show(value: number | null): string;
}

const HEIGHT = 160;
/** Each line differs by its dashes, too. */
const strokes = [
  [okabeIto.blue, []],
  [okabeIto.purple, [8, 4]],
  [okabeIto.green, [2, 3]],
  [okabeIto.orange, [12, 3, 2, 3]],
  [okabeIto.vermillion, [4, 4]],
  [okabeIto.sky, [16, 4]],
  [okabeIto.yellow, [1, 4]],
  [okabeIto.green, [20, 4, 4, 4]],
] as const;

function options(latest: () => Props, width: number): uPlot.Options {
  const { lines, least, show, axis } = latest();
  const { theme, clock } = axis;
  const look = { stroke: theme.muted, grid: { stroke: theme.line, width: 0.5 }, ticks: { show: false } };
  const series = lines.map(({ label }, i): uPlot.Series => {
    const [stroke, dash] = strokes[i % strokes.length] as (typeof strokes)[number];
    return { label, stroke, dash: [...dash], width: 2, value: (_, value) => show(value) };
  });
  return {
    width,
    height: HEIGHT,
    cursor: { drag: { x: false, y: false } },
    scales: {
      x: { time: false, range: () => [latest().axis.fromMs, latest().axis.toMs] },
      y: { range: (_, __, max) => [0, Math.max(least, (max ?? 0) * 1.05)] },
    },
    series: [{ label: 'time', value: (_, at) => (at == null ? '–' : clock.time(at)) }, ...series],
    axes: [
      {
        ...look,
        size: 28,
        splits: (_, __, from, to) => minuteMarks(from, to, width / 90),
        values: (_, marks) => marks.map((at) => clock.time(at).slice(0, 5)),
      },
      { ...look, size: 60, values: (_, marks) => marks.map(show) },
    ],
  };
}

export function Chart(given: Props) {
  const holder = useRef<HTMLDivElement>(null);
  const place = useRef<HTMLDivElement>(null);
  const chart = useRef<uPlot | null>(null);
  const width = useWidth(holder);
  const lines = given.lines.filter(({ values }) => values.some((value) => value !== null));
  const latest = useRef(given);
  latest.current = { ...given, lines };
  const labels = JSON.stringify(lines.map(({ label }) => label));
  useEffect(() => {
    if (place.current === null || width === 0) return undefined;
    const made = new uPlot(
      options(() => latest.current, width),
      undefined,
      place.current,
    );
    chart.current = made;
    made.ctx.canvas.setAttribute('role', 'img');
    made.ctx.canvas.setAttribute('aria-label', `${given.title} over time; the latest value is given above`);
    return () => {
      made.destroy();
      chart.current = null;
    };
  }, [labels, given.axis.theme, given.axis.clock, width]);
  useEffect(() => chart.current?.setData([given.times, ...lines.map(({ values }) => values)] as unknown as uPlot.AlignedData));
  return (
    <div ref={holder}>
      <h3>{given.title}</h3>
      {lines.length === 0 ? <p class="hint">{given.empty}</p> : <div ref={place} class="chart" />}
    </div>
  );
}
