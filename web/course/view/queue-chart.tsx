/** The queue of each server up to the playhead, with what a balancer believes about it, and the key to the whole picture. */
import type { JSX } from 'preact';
import { useId, useState } from 'preact/hooks';
import type { NodeId } from '../../../src/base/core/index.ts';
import { nameOf, type Recording } from '../../../src/verdicts/report/index.ts';
import { type Size, useSize } from '../../shared/hooks.ts';
import type { Chosen } from '../model/lesson.ts';
import { believedQueue, type Level, levelsUntil, longest, realQueue } from '../model/queues.ts';
import type { ChartProps } from '../model/runs.ts';
import { balancers, OVERLOAD, servers } from '../protocols/load-balancers.ts';
import { KnobRows } from './parts.tsx';
import './queue-chart.css';

const [LEFT, RIGHT, AXIS, GAP] = [58, 16, 24, 10];
/** The scale is the same for all rules, and does not give the outcome away. It grows only when a queue exceeds it. */
const SCALE_JOBS = 18;
const views = { view: { label: 'Show', choices: ['Queues', 'Messages'] } };

export default function QueueChart({ recording, atUs, selected, endUs, children }: ChartProps): JSX.Element {
  const [chosen, choose] = useState<Chosen>({ view: 'Queues' });
  const balancer = balancers.includes(selected) ? selected : (balancers[0] as NodeId);
  const showsQueues = chosen.view === 'Queues';
  return (
    <>
      <div class="queue-head">
        <ul class="queue-key" aria-label="Key">
          <li>
            <span class="swatch hue-1" /> up to {OVERLOAD} jobs waiting
          </li>
          <li>
            <span class="swatch hue-3" /> overloaded
          </li>
          <li>
            {showsQueues ? (
              <>
                <span class="swatch believed" /> what {nameOf(recording, balancer)} believes
              </>
            ) : (
              'A ray is a job or a report, a small ring a new value'
            )}
          </li>
          <li>Beside a balancer: the last reported queues of A, B and C</li>
        </ul>
        <KnobRows knobs={views} chosen={chosen} onChange={choose} />
      </div>
      {showsQueues ? <Queues recording={recording} atUs={atUs} endUs={endUs} balancer={balancer} /> : children}
    </>
  );
}

interface QueuesProps {
  readonly recording: Recording;
  readonly atUs: number;
  readonly endUs: number;
  readonly balancer: NodeId;
}

function Queues(props: QueuesProps): JSX.Element {
  const [box, size] = useSize();
  return (
    <div class="queue-chart" ref={box}>
      {size !== null && <Plot {...props} size={size} />}
    </div>
  );
}

function Plot({ recording, atUs, endUs, balancer, size: { width, height } }: QueuesProps & { readonly size: Size }): JSX.Element {
  const rows = servers.map((server) => ({
    name: nameOf(recording, server),
    real: levelsUntil(realQueue(recording, server), atUs),
    believed: levelsUntil(believedQueue(recording, balancer, server), atUs),
  }));
  const most = Math.max(SCALE_JOBS, ...rows.map(({ real }) => longest(real)));
  const rowHeight = (height - AXIS) / rows.length;
  const x = (us: number): number => Math.round(LEFT + (us / endUs) * (width - LEFT - RIGHT));
  const y = (jobs: number): number => Math.round(rowHeight - (jobs / most) * (rowHeight - GAP));
  const steps = (levels: readonly Level[]): string =>
    `M${LEFT} ${y(0)}${levels.map((level) => `H${x(level.atUs)}V${y(level.jobs)}`).join('')}H${x(atUs)}`;
  const aboveLimit = useId();
  const peaks = rows.map(({ name, real }) => `${name} ${longest(real)}`).join(', ');
  return (
    <svg width={width} height={height} role="img" aria-label={`The jobs waiting at each server over time. The most so far: ${peaks}`}>
      <clipPath id={aboveLimit}>
        <rect width={width} height={y(OVERLOAD)} />
      </clipPath>
      {rows.map(({ name, real, believed }, row) => (
        <g key={name} transform={`translate(0 ${Math.round(row * rowHeight)})`}>
          <text class="name" x={20} y={y(most / 2) + 4}>
            {name}
          </text>
          {[0, OVERLOAD].map((jobs) => (
            <g key={jobs}>
              <path class="grid" d={`M${LEFT} ${y(jobs)}H${x(endUs)}`} />
              <text class="jobs" x={LEFT - 7} y={y(jobs) + 4}>
                {jobs}
              </text>
            </g>
          ))}
          <path class="real hue-1" d={`${steps(real)}V${y(0)}Z`} />
          <path class="real hue-3" d={`${steps(real)}V${y(0)}Z`} clip-path={`url(#${aboveLimit})`} />
          <path class="believed" d={steps(believed)} />
        </g>
      ))}
      {Array.from({ length: Math.floor(endUs / 1e6) }, (_, i) => (
        <text key={i} x={x((i + 1) * 1e6)} y={height - 7}>
          {i + 1} s
        </text>
      ))}
      <path class="now" d={`M${x(atUs)} ${GAP}V${height - AXIS}`} />
    </svg>
  );
}
