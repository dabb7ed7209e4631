/** The servers of a recording on a ring, at one moment: their states, the links between them, and the messages in flight. */
import type { JSX } from 'preact';
import { useId, useMemo } from 'preact/hooks';
import type { NodeId } from '../../src/base/core/index.ts';
import {
  faultsAt,
  liarsBy,
  NO_NEWS,
  nameOf,
  type RecordedMessage,
  type Recording,
  serversOf,
  stateAt,
  timerLeft,
} from '../../src/verdicts/report/index.ts';
import type { Viewpoint } from './caption.ts';
import { CROWN, clamp, classes, cross, hueOf, pressable, shortened } from './drawing.ts';
import { type Size, useSize } from './hooks.ts';
import './stage.css';

export interface StageProps extends Viewpoint {
  readonly chosen?: RecordedMessage | null;
  /** The links that are drawn. The default is all. */
  readonly isLinked?: ((a: NodeId, b: NodeId) => boolean) | undefined;
  readonly onSelect?: (node: NodeId) => void;
  /** `oneWay`: Shift was held. `from` is the selected node if it is one of the two. */
  readonly onLink?: (from: NodeId, to: NodeId, oneWay: boolean) => void;
  readonly onMessage?: (message: RecordedMessage) => void;
}

type Point = readonly [x: number, y: number];

const RADIUS = 28;
/** News of this age no longer lights a node. */
const FADE_US = 700_000;

/** Clockwise from the top. Two and four nodes are turned, so that their labels have room. */
function placeOf(node: NodeId, servers: number): Point {
  const angle = ((node - (servers % 2 === 0 ? 1.5 : 1)) / servers) * 2 * Math.PI;
  const centreY = servers === 3 ? 218 : servers % 2 === 0 ? 196 : 194;
  const stretch = servers === 4 ? 1.12 : 1;
  return [Math.round(270 + 146 * stretch * Math.sin(angle)), Math.round(centreY - 138 * stretch * Math.cos(angle))];
}

/** The point at `share` of the way between the rims of two nodes, `side` pixels to the right of their link. */
function along(from: NodeId, to: NodeId, servers: number, share: number, side = 0): Point {
  const [[x, y], [toX, toY]] = [placeOf(from, servers), placeOf(to, servers)];
  const length = Math.hypot(toX - x, toY - y);
  const [dx, dy, distance] = [(toX - x) / length, (toY - y) / length, RADIUS + 10 + share * (length - 2 * RADIUS - 20)];
  return [Math.round((x + dx * distance - dy * side) * 10) / 10, Math.round((y + dy * distance + dx * side) * 10) / 10];
}

export const isInFlight = ({ number, sentUs, dueUs }: RecordedMessage, atUs: number): boolean =>
  number > 0 && sentUs <= atUs && atUs < dueUs;

const VIEW = '0 0 540 364';

/** Three layers. The one with text changes seldom, because a browser lays out all text of a scaled SVG again when anything in it moves. */
export function Stage(props: StageProps): JSX.Element {
  const { recording, atUs, selected } = props;
  // With a size in percent, each measuring pass of the page would scale the layers, and so lay out their text again.
  const [box, size] = useSize();
  const faults = faultsAt(recording, atUs);
  const cuts = new Set(faults.flatMap((fault) => fault.cuts.map(([from, to]) => `${from} ${to}`)));
  const liars = liarsBy(recording, atUs);
  const cutsKey = [...cuts].join();
  const links = useMemo(() => <Links {...props} cuts={cuts} />, [recording, cutsKey, selected, props.onLink]);
  const isPaused = (node: NodeId): boolean => faults.some((fault) => fault.kind === 'pause' && fault.node === node);
  return (
    <div class="stage" ref={box}>
      <Halos {...props} size={size} />
      {/* biome-ignore lint/a11y/useSemanticElements: an SVG cannot be a fieldset */}
      <svg viewBox={VIEW} {...size} role="group" aria-label="Nodes and links">
        {serversOf(recording).map((node) => (
          <Server key={node} {...props} node={node} lies={liars.includes(node)} paused={isPaused(node)} />
        ))}
        {links}
      </svg>
      {/* biome-ignore lint/a11y/useSemanticElements: an SVG cannot be a fieldset */}
      <svg viewBox={VIEW} {...size} class="moving" role="group" aria-label="Messages in flight">
        {serversOf(recording).map((node) => (
          <Timer key={node} recording={recording} node={node} atUs={atUs} />
        ))}
        <g>
          {recording.messages
            .filter((message) => isInFlight(message, atUs))
            .map((message) => (
              <Message key={`${message.from} ${message.to} ${message.number} ${message.dueUs}`} {...props} message={message} />
            ))}
        </g>
      </svg>
    </div>
  );
}

/** A node glows while the selected one has fresh news of it. */
function Halos({ recording, atUs, selected, cone, size }: Viewpoint & { readonly size: Size | null }): JSX.Element {
  const glow = useId();
  return (
    <svg viewBox={VIEW} {...size} class="moving" aria-hidden="true">
      <radialGradient id={glow}>
        <stop stop-opacity={0.42} />
        <stop offset={0.5} stop-opacity={0.12} />
        <stop offset={1} stop-opacity={0} />
      </radialGradient>
      {serversOf(recording).map((node) => {
        const [x, y] = placeOf(node, recording.servers);
        const newsUs = cone[node - 1] as number;
        const light = newsUs === NO_NEWS ? 0 : clamp(1 - (atUs - newsUs) / FADE_US, 0, 1);
        return <circle key={node} cx={x} cy={y} r={node === selected ? 100 : 74} fill={`url(#${glow})`} fill-opacity={light.toFixed(2)} />;
      })}
    </svg>
  );
}

/** The share of its ring that a node has left, or null if it shows none. The ring of a paused node stands still. */
function ringOf(recording: Recording, node: NodeId, atUs: number): number | null {
  const { down, leads } = stateAt(recording, node, atUs) ?? {};
  const pause = faultsAt(recording, atUs).find((fault) => fault.kind === 'pause' && fault.node === node);
  return down === true || leads === true ? null : timerLeft(recording, node, pause?.startUs ?? atUs);
}

function Timer({
  recording,
  node,
  atUs,
}: {
  readonly recording: Recording;
  readonly node: NodeId;
  readonly atUs: number;
}): JSX.Element | null {
  const left = ringOf(recording, node, atUs);
  if (left === null) return null;
  const place = `translate(${placeOf(node, recording.servers)}) rotate(-90)`;
  return (
    <circle
      class={`timer ${hueOf(stateAt(recording, node, atUs)?.epoch)}`}
      r={RADIUS}
      pathLength={1}
      stroke-dasharray={`${left.toFixed(3)} 1`}
      transform={place}
    />
  );
}

/** A link that works in one direction has an arrow for that direction. */
function Links({ recording, selected, onLink, cuts, isLinked }: StageProps & { readonly cuts: ReadonlySet<string> }): JSX.Element {
  const servers = serversOf(recording);
  const pairs = servers.flatMap((a) =>
    servers.filter((b) => b > a && (isLinked?.(a, b) ?? true)).map((b) => (b === selected ? ([b, a] as const) : ([a, b] as const))),
  );
  return (
    <g>
      {pairs.map(([a, b]) => {
        const [there, back] = [cuts.has(`${a} ${b}`), cuts.has(`${b} ${a}`)];
        const at = (share: number, side = 0): Point => along(a, b, servers.length, share, side);
        // The diagonals of an even ring cross in their middles.
        const middle = (b - a) * (b - a) * 4 === servers.length * servers.length ? (a < b ? 0.32 : 0.68) : 0.5;
        const tip = middle + (there ? -0.03 : 0.03);
        const arrow = `M${at(2 * middle - tip, 5)}L${at(tip)}L${at(2 * middle - tip, -5)}`;
        const [low, high] = [nameOf(recording, Math.min(a, b)), nameOf(recording, Math.max(a, b))];
        const label = `${there || back ? 'Restore' : 'Cut'} the link between ${low} and ${high}`;
        return (
          <g key={`${low} ${high}`} class="link" {...(onLink && pressable(label, (shift) => onLink(a, b, shift)))}>
            <path class="hit" d={`M${at(0.04)}L${at(0.96)}`} />
            <path class={classes('wire', back && 'cut')} d={`M${at(0)}L${at(middle)}`} />
            <path class={classes('wire', there && 'cut')} d={`M${at(1)}L${at(middle)}`} />
            {(there || back) && <circle class="gap" cx={at(middle)[0]} cy={at(middle)[1]} r={8} />}
            {(there || back) && <path class="cross" d={there && back ? cross(...at(middle), 3.5) : arrow} />}
          </g>
        );
      })}
    </g>
  );
}

function Message({ recording, atUs, message, chosen, onMessage }: StageProps & { readonly message: RecordedMessage }): JSX.Element {
  const { from, to, sentUs, dueUs, fate, change, routine, answer, epoch, type } = message;
  const changed = change !== undefined && change.atUs <= atUs;
  const progress = (us: number): number => (us - sentUs) / (dueUs - sentUs);
  // A lost message fades at the cut, and a dropped one where it was dropped.
  const stop = change?.action === 'drop' ? progress(change.atUs) : fate === 'lost' ? 0.42 : 1;
  const share = Math.min(progress(atUs), stop);
  const opacity = clamp(1 - (progress(atUs) - stop) * 2.5, 0, 1);
  const [x, y] = along(from, to, recording.servers, share, 6);
  const label = `${type} from ${nameOf(recording, from)} to ${nameOf(recording, to)}`;
  const pickable = onMessage !== undefined && (fate !== 'lost' || (change !== undefined && !changed));
  return (
    <g
      class={classes('message', changed ? 'hue-fault' : hueOf(epoch), answer === true && 'answer', message === chosen && 'chosen')}
      opacity={opacity}
      {...(pickable && pressable(label, () => onMessage(message)))}
    >
      <title>{changed ? (change.text ?? message.text) : message.text}</title>
      <path class="tail" d={`M${along(from, to, recording.servers, Math.max(0, share - 0.16), 6)}L${x} ${y}`} />
      {pickable && <circle class="hit" cx={x} cy={y} r={11} />}
      {changed && change.action === 'drop' ? (
        <path class="cross" d={cross(x, y, 4)} />
      ) : (
        <circle class="dot" cx={x} cy={y} r={routine === true ? 3.5 : 5.5} />
      )}
    </g>
  );
}

const PAUSE_SIGN = 'M-4-4.5h3v9h-3zM1-4.5h3v9h-3z';
const LIAR_SIGN = 'M-1.3-5.5h2.6v7h-2.6zM-1.3 3h2.6v2.6h-2.6z';

function Server(props: StageProps & { readonly node: NodeId; readonly lies: boolean; readonly paused: boolean }): JSX.Element {
  const { recording, atUs, selected, onSelect, node, lies, paused } = props;
  const { role = '', leads = false, epoch, value, down = false } = stateAt(recording, node, atUs) ?? { atUs };
  const [x, y] = placeOf(node, recording.servers);
  const side = x < 260 ? -1 : 1;
  const name = nameOf(recording, node);
  const trouble = down ? 'down' : paused ? 'paused' : lies ? 'traitor' : null;
  const label = [name, trouble ?? role, value].filter(Boolean).join(', ');
  const lines = linesOf(value ?? '');
  const textY = y < 70 && recording.servers % 2 === 1 ? -14 : 0;
  return (
    <g
      class={classes('node', hueOf(epoch), leads && 'leads', down && 'down', ringOf(recording, node, atUs) === null && 'untimed')}
      transform={`translate(${x} ${y})`}
      {...(onSelect && { ...pressable(label, () => onSelect(node)), 'aria-pressed': node === selected })}
    >
      <rect class="reach" x={side < 0 ? -RADIUS - 60 : 0} y={-RADIUS} width={RADIUS + 60} height={2 * RADIUS} />
      <circle class="focus" r={RADIUS + 11} />
      {node === selected && <circle class="selected" r={RADIUS + 7} />}
      <circle class="body" r={RADIUS} />
      {leads && <path class="crown" d={CROWN} transform="translate(0 -11)" />}
      <text class="name" y={leads ? 12 : 5.5}>
        {shortened(name, 6)}
      </text>
      {(paused || lies) && (
        <g class="badge" transform={`translate(${-side * 29} -29)`}>
          <circle r={10} />
          <path d={paused ? PAUSE_SIGN : LIAR_SIGN} />
        </g>
      )}
      <g transform={`translate(${side * (RADIUS + 15)} ${textY})`} text-anchor={side < 0 ? 'end' : 'start'}>
        {lines.map((line, i) => (
          <text key={i} class="value" y={((trouble ?? role) === '' ? 5 : -2) - 18 * (lines.length - 1 - i)}>
            {shortened(line, 12)}
          </text>
        ))}
        <text class={classes(trouble !== null && 'trouble')} y={value === undefined ? 5 : 15}>
          {shortened(trouble ?? role, 14)}
        </text>
      </g>
    </g>
  );
}

/** A long list gets two lines. */
function linesOf(value: string): readonly string[] {
  const [first = '', ...rest] = value.split(', ');
  return value.length <= 12 || rest.length === 0 ? [value] : [first, rest.join(', ')];
}
