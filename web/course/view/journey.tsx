/** A write on its way to another city and back: on a globe, and as a space-time diagram with the light cone of the write. */
import type { JSX } from 'preact';
import { distanceKm, fibreMs, type Position, usualRoundTripMs, vacuumMs } from '../../../src/production/plan/index.ts';
import { clamp } from '../../shared/drawing.ts';
import { figure } from '../../shared/format.ts';
import { type Size, useSize } from '../../shared/hooks.ts';
import type { City, Journey } from '../lessons/speed-of-light.ts';
import './journey.css';

type Vector = readonly [number, number, number];

const RADIANS = Math.PI / 180;
const RADIUS = 150;

function vectorOf({ latitude, longitude }: Position): Vector {
  const [up, around] = [latitude * RADIANS, longitude * RADIANS];
  return [Math.cos(up) * Math.cos(around), Math.cos(up) * Math.sin(around), Math.sin(up)];
}

const dot = (a: Vector, b: Vector): number => a[0] * b[0] + a[1] * b[1] + a[2] * b[2];

/** The point at `share` of the great circle from `a` to `b`. */
function between(a: Vector, b: Vector, share: number): Vector {
  const angle = Math.acos(dot(a, b));
  const [p, q] = [Math.sin((1 - share) * angle) / Math.sin(angle), Math.sin(share * angle) / Math.sin(angle)];
  return [p * a[0] + q * b[0], p * a[1] + q * b[1], p * a[2] + q * b[2]];
}

/** An orthographic view with north at the top, from a little south of `centre`, so that a route through it looks curved. */
function viewOf(centre: Vector): (point: Vector) => Vector {
  const [latitude, longitude] = [Math.asin(centre[2]) / RADIANS - 24, Math.atan2(centre[1], centre[0]) / RADIANS];
  const east = vectorOf({ latitude: 0, longitude: longitude + 90 });
  const [north, front] = [vectorOf({ latitude: latitude + 90, longitude }), vectorOf({ latitude, longitude })];
  return (point) => [RADIUS * dot(point, east), -RADIUS * dot(point, north), dot(point, front)];
}

const steps = (count: number): readonly number[] => Array.from({ length: count + 1 }, (_, i) => i / count);

/** A line through the points on the near side. */
const pathOf = (points: readonly Vector[]): string =>
  points
    .map(([x, y, depth], i) => (depth < 0 ? '' : `${(points[i - 1]?.[2] ?? -1) < 0 ? 'M' : 'L'}${x.toFixed(1)} ${y.toFixed(1)}`))
    .join('');

function Globe({ journey: { from, to, near }, atMs }: { readonly journey: Journey; readonly atMs: number }): JSX.Element {
  const [a, b] = [vectorOf(from), vectorOf(to)];
  const view = viewOf(between(a, b, 0.5));
  const at = (latitude: number, longitude: number): Vector => view(vectorOf({ latitude, longitude }));
  const meridians = steps(24).map((i) => steps(60).map((j) => at(180 * j - 90, 360 * i)));
  const parallels = steps(12).map((i) => steps(120).map((j) => at(180 * i - 90, 360 * j)));
  const km = distanceKm(from, to);
  const progress = (2 * atMs) / usualRoundTripMs(km);
  const [x, y] = view(between(a, b, clamp(Math.min(progress, 2 - progress), 0, 1)));
  const place = (city: City, below: number): JSX.Element => {
    const [cityX, cityY] = view(vectorOf(city));
    return (
      <g transform={`translate(${cityX} ${cityY})`}>
        <circle class="city" r={4} />
        <text class="name" y={below}>
          {city.name}
        </text>
      </g>
    );
  };
  return (
    <svg
      class="globe"
      viewBox="-200 -165 400 330"
      role="img"
      aria-label={`${from.name} and ${to.name} on the globe, ${figure(km)} km apart`}
    >
      <circle class="earth" r={RADIUS} />
      <path class="grid" d={[...meridians, ...parallels].map(pathOf).join('')} />
      <path class="route" d={pathOf(steps(40).map((share) => view(between(a, b, share))))} />
      {place(from, near === undefined ? 22 : -14)}
      {place(to, 22)}
      {near !== undefined && place(near, 22)}
      {progress > 0 && progress < 2 && <circle class={progress < 1 ? 'packet' : 'packet back'} cx={x} cy={y} r={6} />}
      <text class="distance" y={100}>
        {figure(km)} km
      </text>
    </svg>
  );
}

interface DiagramProps {
  readonly journey: Journey;
  readonly atMs: number;
  readonly endMs: number;
  readonly size: Size;
}

function Diagram({ journey, atMs, endMs, size }: DiagramProps): JSX.Element {
  const { from, to, near, answerMs } = journey;
  const km = distanceKm(from, to);
  const [left, top, bottom] = [88, 48, size.height - 62];
  const x = (ms: number): number => left + (ms / endMs) * (size.width - left - 24);
  const y = (distance: number): number => top + (distance / km) * (bottom - top);
  /** There and back, as far as it has come. */
  const trip = (roundTripMs: number, distance: number): string => {
    const point = (ms: number): string => `${x(ms)} ${y(distance * (1 - Math.abs(1 - (2 * ms) / roundTripMs)))}`;
    return `M${point(0)}L${point(Math.min(atMs, roundTripMs / 2))}L${point(Math.min(atMs, roundTripMs))}`;
  };
  const trips = [
    ['vacuum', 'light in a vacuum', 2 * vacuumMs(km)],
    ['fibre', 'a straight fibre', 2 * fibreMs(km)],
    ['real', 'typical cables', usualRoundTripMs(km)],
  ] as const;
  const nearKm = near === undefined ? 0 : distanceKm(from, near);
  const litMs = Math.min(atMs, vacuumMs(km));
  const answer = `answer after ${Math.round(answerMs)} ms`;
  const answerX = clamp(x(answerMs), left + 60, size.width - 72);
  return (
    <svg {...size} role="img" aria-label={`Space-time diagram of a round trip from ${from.name} to ${to.name}`}>
      <path class="cone" d={`M${x(0)} ${top}L${x(litMs)} ${y((km * litMs) / vacuumMs(km))}H${x(atMs)}V${top}Z`} />
      {[from, to, ...(near === undefined ? [] : [near])].map((city) => (
        <g key={city.name} transform={`translate(0 ${y(distanceKm(from, city))})`}>
          <path class="lane" d={`M${left} 0H${size.width - 12}`} />
          <text class="lane-name" x={12} y={city === near ? 12 : city === from ? 0 : 4}>
            {city.name}
          </text>
        </g>
      ))}
      {trips.map(([name, , roundTripMs]) => (
        <path key={name} class={`trip ${name}`} d={trip(roundTripMs, km)} />
      ))}
      {near !== undefined && <path class="trip real" d={trip(usualRoundTripMs(nearKm), nearKm)} />}
      <circle class="city" cx={x(0)} cy={top} r={5} />
      {atMs === 0 && (
        <text class="aside" x={left + 20} y={top + 32}>
          The write starts here.
        </text>
      )}
      {atMs >= endMs && size.width >= 600 && (
        <text class="aside lit" x={x(endMs) - 10} y={bottom - 12}>
          the write’s future light cone
        </text>
      )}
      {atMs >= answerMs && (
        <g class="answer">
          <path d={`M${x(answerMs)} ${top}V${top - 16}`} />
          <rect x={answerX - 64} y={top - 36} width={128} height={21} rx={5} />
          <text x={answerX} y={top - 21}>
            {answer}
          </text>
        </g>
      )}
      <Legend trips={trips} atMs={atMs} x={size.width < 600 ? 12 : left} y={bottom + 26} gap={Math.min(200, (size.width - 12) / 3)} />
    </svg>
  );
}

interface LegendProps {
  readonly trips: readonly (readonly [name: string, words: string, roundTripMs: number])[];
  readonly atMs: number;
  readonly x: number;
  readonly y: number;
  readonly gap: number;
}

function Legend({ trips, atMs, x, y, gap }: LegendProps): JSX.Element {
  return (
    <g>
      {trips.map(([name, words, roundTripMs], i) => (
        <g key={name} transform={`translate(${x + i * gap} ${y})`}>
          <path class={`trip ${name}`} d="M0 12h26" />
          <text>{words}</text>
          <text class="name start" x={34} y={17}>
            {atMs >= roundTripMs ? `${Math.round(roundTripMs)} ms` : '?'}
          </text>
        </g>
      ))}
    </g>
  );
}

export function JourneyPicture({ journey, share }: { readonly journey: Journey; readonly share: number }): JSX.Element {
  const [box, size] = useSize();
  const endMs = 1.08 * usualRoundTripMs(distanceKm(journey.from, journey.to));
  return (
    <>
      <Globe journey={journey} atMs={share * endMs} />
      <div class="journey" ref={box}>
        {size !== null && <Diagram journey={journey} atMs={share * endMs} endMs={endMs} size={size} />}
      </div>
    </>
  );
}
