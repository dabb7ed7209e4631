/** How many members have the news after each round: as a curve, and as a field in which a dot stands for many members. */
import type { ComponentType, JSX } from 'preact';
import { mix32 } from '../../../src/base/core/index.ts';
import type { CurvePicture } from '../../../src/protocols/case-studies/index.ts';
import { figure } from '../../shared/format.ts';
import { useSize } from '../../shared/hooks.ts';
import './drawings.css';

const [COLUMNS, ROWS] = [50, 10];
const DOTS = COLUMNS * ROWS;
/** The dots in the order in which they light up. Their places mean nothing. */
const scattered = Array.from({ length: DOTS }, (_, i) => i).sort((a, b) => mix32(a + 1) - mix32(b + 1));
const dots = (some: readonly number[]): string =>
  some.map((i) => `M${(i % COLUMNS) * 10 + 5} ${Math.floor(i / COLUMNS) * 10 + 5}h0`).join('');

/** Both runs of the study fit on this axis, so that it does not give the outcome away. */
const AXIS_ROUNDS = 30;
const [LEFT, TOP, HEIGHT] = [52, 8, 190];

function Curve({ members, informed }: Omit<CurvePicture, 'kind'>): JSX.Element {
  const [box, size] = useSize();
  const width = size?.width ?? 300;
  const rounds = Math.max(AXIS_ROUNDS, informed.length);
  const x = (round: number): number => LEFT + (round / rounds) * (width - LEFT - 12);
  const y = (count: number): number => TOP + (1 - count / members) * (HEIGHT - TOP - 24);
  const line = `M${informed.map((count, round) => `${x(round)} ${y(count)}`).join('L')}`;
  return (
    <div ref={box}>
      <svg width={width} height={HEIGHT} role="img" aria-label="The number of instances that know, round by round">
        {[0, members / 2, members].map((count) => (
          <g key={count}>
            <path class="grid" d={`M${LEFT} ${y(count)}H${x(rounds)}`} />
            <text class="axis end" x={LEFT - 6} y={y(count) + 4}>
              {figure(count)}
            </text>
          </g>
        ))}
        {[0, 10, 20, 30].map((round) => (
          <text key={round} class="axis" x={x(round)} y={HEIGHT - 6}>
            {round === 0 ? 'round 0' : round}
          </text>
        ))}
        <path class="area" d={`${line}V${y(0)}H${x(0)}Z`} />
        <path class="curve" d={line} />
        <circle class="head" cx={x(informed.length - 1)} cy={y(informed.at(-1) ?? 0)} r="4.5" />
      </svg>
    </div>
  );
}

export function curveView({ members, informed }: CurvePicture): ComponentType<{ readonly share: number }> {
  return function CurveView({ share }) {
    const round = Math.round(share * (informed.length - 1));
    const knowing = informed[round] ?? 0;
    const lit = Math.max(1, Math.floor((DOTS * knowing) / members));
    return (
      <div class="study-drawing">
        <h2 class="eyebrow">Round {round} of the round model</h2>
        <p class="belief">
          <span class="amber">
            {figure(knowing)} {knowing === 1 ? 'has' : 'have'} the new address.
          </span>{' '}
          {knowing < members && `${figure(members - knowing)} do not.`}
        </p>
        <svg
          class="field"
          viewBox={`0 0 ${COLUMNS * 10} ${ROWS * 10}`}
          role="img"
          aria-label={`A dot for every ${members / DOTS} instances`}
        >
          <path class="unlit" d={dots(scattered.slice(lit))} />
          <path class="lit" d={dots(scattered.slice(0, lit))} />
        </svg>
        <Curve members={members} informed={informed.slice(0, round + 1)} />
        <p class="soft">A dot stands for {members / DOTS} instances. Large amber dots have the news.</p>
      </div>
    );
  };
}
