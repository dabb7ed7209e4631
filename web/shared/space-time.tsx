/**
 * The space-time diagram of a recording: a lane for each server, messages as rays between them, operations and faults. With a
 * selected node it shows that node's past light cone. Layers that do not depend on the playhead are drawn once for each view.
 */
import type { JSX, TargetedMouseEvent } from 'preact';
import { useId, useMemo, useRef } from 'preact/hooks';
import type { NodeId } from '../../src/base/core/index.ts';
import {
  deliveredBy,
  lightCone,
  NO_NEWS,
  nameOf,
  type RecordedMessage,
  type Recording,
  serversOf,
} from '../../src/verdicts/report/index.ts';
import { clamp, classes } from './drawing.ts';
import { type Size, useSize } from './hooks.ts';
import { Axes, FaultMarks, Lifelines, Operations, Rays, Values } from './space-time-layers.tsx';
import { type Layout, lanesOf, layoutOf, TOP, visibleMessages } from './space-time-layout.ts';
import './space-time.css';

export interface SpaceTimeProps {
  readonly recording: Recording;
  /** What the picture shows, for those who do not see it. */
  readonly label: string;
  /** The playhead. Absent: the whole run has happened. */
  readonly atUs?: number;
  /** The node whose light cone at the playhead is shown. */
  readonly selected?: NodeId;
  /** The tip of the cone, if it lies before the playhead. */
  readonly coneUs?: number;
  /** The messages along which the cone spreads. The default is all. */
  readonly carriesNews?: ((message: RecordedMessage) => boolean) | undefined;
  /** The operations that are marked as offending, by their index. */
  readonly marked?: readonly number[];
  /** The marked operations break no promise, so they get neither a cross nor the colour of a fault. */
  readonly marksAllowed?: boolean;
  /** The times at the two edges. Absent: the view follows the playhead, or shows everything if there is none. */
  readonly range?: readonly [fromUs: number, toUs: number];
  /** The scale of a view that follows the playhead. */
  readonly usPerPixel?: number;
  /** Hides what comes after the playhead. By default it is faint. */
  readonly hideFuture?: boolean;
  /** Writes each new value of a server beside its lane. */
  readonly showsValues?: boolean;
  /** A layer above the rays. It is drawn again when the view changes. */
  readonly overlay?: ((messages: readonly RecordedMessage[], layout: Layout) => JSX.Element) | undefined;
  /** The first left edge of a view that follows the playhead. */
  readonly firstUs?: number | undefined;
  readonly onPick?: (node: NodeId, atUs: number) => void;
}

const NONE: readonly number[] = [];

export function SpaceTime(props: SpaceTimeProps): JSX.Element {
  const [box, size] = useSize();
  const lanes = useMemo(() => lanesOf(props.recording), [props.recording]);
  return (
    <div class={classes('space-time', props.onPick !== undefined && 'pickable')} ref={box} style={{ '--lanes': lanes.length }}>
      {size !== null && <Diagram {...props} size={size} lanes={lanes} />}
    </div>
  );
}

/** The view stands still while the playhead moves in it, and turns the page when the playhead comes near an edge. */
function useRange({ recording, atUs, range, usPerPixel = 2900, firstUs }: SpaceTimeProps, { width }: Size): readonly [number, number] {
  const start = useRef<number | null>(firstUs ?? null);
  if (range !== undefined || atUs === undefined) return range ?? [0, Math.max(1000, recording.endUs * 1.01)];
  const spanUs = Math.max(width, 760) * usPerPixel;
  const share = start.current === null ? Number.NaN : (atUs - start.current) / spanUs;
  if (!((share >= 0.12 || (share >= 0 && start.current === firstUs)) && share <= 0.94))
    start.current = Math.max(0, atUs - spanUs * (share > 0.94 && share < 1 ? 0.5 : 0.77));
  return [start.current as number, (start.current as number) + spanUs];
}

function Diagram(props: SpaceTimeProps & { readonly size: Size; readonly lanes: readonly string[] }): JSX.Element {
  const { recording, label, selected, marked = NONE, hideFuture = false, onPick, size, lanes, atUs = recording.endUs } = props;
  const [fromUs, toUs] = useRange(props, size);
  const layout = useMemo(() => layoutOf(recording, size, lanes, fromUs, toUs), [recording, size, lanes, fromUs, toUs]);
  const { x, y, left, width, height, bottom } = layout;
  const messages = useMemo(() => visibleMessages(recording, layout), [recording, layout]);
  const faultsUntilUs = hideFuture ? atUs : Number.POSITIVE_INFINITY;
  const rays = useMemo(() => <Rays messages={messages.filter((each) => !isHarmed(each))} layout={layout} />, [messages, layout]);
  const harmed = useMemo(() => <Rays messages={messages.filter(isHarmed)} layout={layout} />, [messages, layout]);
  const lifelines = useMemo(() => <Lifelines recording={recording} layout={layout} />, [recording, layout]);
  const faults = useMemo(
    () => <FaultMarks recording={recording} layout={layout} untilUs={faultsUntilUs} />,
    [recording, layout, faultsUntilUs],
  );
  const overlay = useMemo(() => props.overlay?.(messages, layout), [messages, layout]);
  const axes = useMemo(() => <Axes layout={layout} selected={selected} />, [layout, selected]);
  const { coneUs = atUs } = props;
  const cone =
    selected === undefined
      ? null
      : { recording, layout, selected, atUs: coneUs, edges: lightCone(recording, selected, coneUs, props.carriesNews) };
  const pick = ({ clientX, clientY, currentTarget }: TargetedMouseEvent<SVGSVGElement>): void => {
    const box = currentTarget.getBoundingClientRect();
    const distance = (node: NodeId): number => Math.abs(y(node) - (clientY - box.top));
    const node = serversOf(recording).reduce((best, each) => (distance(each) < distance(best) ? each : best));
    onPick?.(node, clientX - box.left < left ? atUs : fromUs + ((clientX - box.left - left) / (width - left)) * (toUs - fromUs));
  };
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: the scrubber and the nodes of the stage do the same by keyboard
    <svg width={width} height={height} role="img" aria-label={label} onClick={pick}>
      {rays}
      {cone !== null && <ConeArea {...cone} messages={messages} />}
      {harmed}
      {lifelines}
      {props.atUs !== undefined && (
        <rect class={hideFuture ? 'cover' : 'veil'} x={x(atUs)} width={Math.max(0, width - x(atUs))} height={height} />
      )}
      {faults}
      {cone !== null && <ConeRim {...cone} />}
      {overlay}
      {props.showsValues === true && <Values recording={recording} layout={layout} atUs={atUs} />}
      <Operations recording={recording} layout={layout} atUs={atUs} marked={marked} marksAllowed={props.marksAllowed === true} />
      {axes}
      {props.atUs !== undefined && !recording.violations.some((violation) => violation.atUs === atUs) && (
        <g class="label ok" transform={`translate(${x(atUs)} 0)`}>
          <path d={`M0 ${TOP - 6}V${bottom}`} />
          <rect x={-20} y={TOP - 25} width={40} height={19} rx={9.5} />
          <text y={TOP - 11.5}>now</text>
        </g>
      )}
    </svg>
  );
}

const isHarmed = ({ fate, change }: RecordedMessage): boolean => fate === 'lost' || fate === 'unheard' || change !== undefined;

interface ConeProps {
  readonly recording: Recording;
  readonly layout: Layout;
  readonly selected: NodeId;
  readonly atUs: number;
  readonly edges: readonly number[];
}

/** The edge of the cone from the top to the bottom. The lane of the clients has the newest news of any of them. */
function rimOf({ recording: { servers }, layout: { x, y, lanes, bottom, left }, edges }: ConeProps): string {
  const xs = lanes.map((_, i) => {
    const us = i < servers ? (edges[i] as number) : Math.max(NO_NEWS, ...edges.slice(servers));
    return us === NO_NEWS ? Math.min(left - 4, x(0)) : x(us);
  });
  return `${(xs[0] as number) - 10} ${TOP}${xs.map((at, i) => `L${at} ${y(i + 1)}`).join('')}L${(xs.at(-1) as number) - 10} ${bottom}`;
}

/** Messages that the node cannot know of lie behind the cone, and those that it can lie on it. */
function ConeArea(props: ConeProps & { readonly messages: readonly RecordedMessage[] }): JSX.Element {
  const { recording, layout, selected, atUs, edges, messages } = props;
  const beam = useId();
  const start = Math.min(0, layout.x(0) - 20);
  const area = `M${start} ${TOP}L${rimOf(props)}H${start}Z`;
  const isKnown = ({ to, deliveredUs, change }: RecordedMessage): boolean =>
    deliveredUs !== null && deliveredUs <= (edges[to - 1] as number) && change === undefined;
  // The cone gains messages only when one is delivered.
  const known = useMemo(
    () => <Rays known messages={messages.filter(isKnown)} layout={layout} />,
    [messages, layout, selected, deliveredBy(recording, atUs)],
  );
  return (
    <g>
      <linearGradient id={beam} gradientUnits="userSpaceOnUse" x1={layout.left} x2={Math.max(layout.left + 1, layout.x(atUs))}>
        <stop stop-opacity={0.02} />
        <stop offset={0.55} stop-opacity={0.15} />
        <stop offset={1} stop-opacity={0.42} />
      </linearGradient>
      <path class="shade" d={area} />
      <path fill={`url(#${beam})`} d={area} />
      {known}
    </g>
  );
}

function ConeRim(props: ConeProps): JSX.Element {
  const { recording, layout, selected, atUs, edges } = props;
  const { x, y, left, width } = layout;
  const name = nameOf(recording, selected);
  const top = clamp(x(edges[0] as number), left, width);
  return (
    <g>
      <path class="rim" d={`M${rimOf(props)}`} />
      {x(atUs) - top > 290 && (
        <text class="aside" x={x(atUs) - 16} y={TOP + 22}>
          {name} has no news of this yet
        </text>
      )}
      {top > left + 170 && (
        <text class="aside amber" x={top - 24} y={TOP + 22}>
          {name}’s past light cone
        </text>
      )}
      {serversOf(recording).map((node) => {
        const us = edges[node - 1] as number;
        return (
          us !== NO_NEWS && (
            <circle key={node} class={classes('tip', node === selected && 'apex')} cx={x(us)} cy={y(node)} r={node === selected ? 7 : 4} />
          )
        );
      })}
    </g>
  );
}
