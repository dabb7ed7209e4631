/** The layers of the space-time diagram. */
import type { JSX } from 'preact';
import {
  electionsOf,
  type RecordedMessage,
  type RecordedOperation,
  type RecordedState,
  type Recording,
  serversOf,
} from '../../src/verdicts/report/index.ts';
import { CROWN, classes, hueOf, shortened } from './drawing.ts';
import { momentsOf, withRoom } from './moments.ts';
import { type Layout, LONGEST_NAME, rayPaths, TOP, ticksOf } from './space-time-layout.ts';

interface LayerProps {
  readonly recording: Recording;
  readonly layout: Layout;
}

export function Rays({
  messages,
  layout,
  known = false,
}: {
  readonly messages: readonly RecordedMessage[];
  readonly layout: Layout;
  readonly known?: boolean;
}): JSX.Element {
  return (
    <g>
      {rayPaths(messages, layout).map(([name, path]) => (
        <path key={name} class={classes('ray', known && 'known', name)} d={path} />
      ))}
    </g>
  );
}

const lifeClass = ({ down, leads, role, epoch }: RecordedState): string =>
  down === true
    ? 'life down hue-fault'
    : classes('life', hueOf(epoch), leads === true && 'leads', role?.endsWith('candidate') === true && 'campaigns');

const changesOf = (states: readonly RecordedState[]): readonly RecordedState[] =>
  states.filter(({ value }, i) => i > 0 && value !== undefined && value !== states[i - 1]?.value);

/** Each new value up to `atUs`, on the side of its lane that operations leave free. One that would cover the next is left out. */
export function Values({ recording, layout: { x, y, fromUs, width }, atUs }: LayerProps & { readonly atUs: number }): JSX.Element {
  const labels = serversOf(recording).flatMap((node) =>
    changesOf(recording.nodes[node - 1]?.states ?? [])
      .filter((state) => state.atUs >= fromUs && state.atUs <= atUs)
      .map(({ atUs: us, value = '' }, i, all) => {
        const text = shortened(value, 14);
        const hasRoom = x(us) + text.length * 6.4 < Math.min(width, x(all[i + 1]?.atUs ?? Number.POSITIVE_INFINITY));
        return (
          hasRoom && (
            <text key={`${node} ${us}`} class="new-value" x={x(us) - 3} y={y(node) + (node === 1 ? -6 : 15)}>
              {text}
            </text>
          )
        );
      }),
  );
  return <g class="new-values">{labels}</g>;
}

/** The line of each server, in the colour of its epoch, with its pauses, its elections and a ring where its value changes. */
export function Lifelines({ recording, layout }: LayerProps): JSX.Element {
  const { x, y, left, fromUs, toUs, lanes } = layout;
  const inView = (us: number): number => x(Math.min(toUs, Math.max(fromUs, us)));
  const shows = ({ atUs }: { readonly atUs: number }): boolean => atUs >= fromUs && atUs <= toUs;
  const bands = recording.faults.filter(({ kind }) => kind === 'pause' || kind === 'adversary');
  return (
    <g>
      {bands.map(({ kind, node, startUs, endUs }, i) => (
        <rect
          key={i}
          class={`band ${kind === 'pause' ? 'hue-0' : 'hue-fault'}`}
          x={inView(startUs)}
          y={y(node) - 5}
          width={inView(endUs ?? recording.endUs) - inView(startUs)}
          height={10}
          rx={5}
        />
      ))}
      {lanes.length > recording.servers && <path class="life hue-0" d={`M${x(fromUs)} ${y(0)}H${inView(recording.endUs)}`} />}
      {serversOf(recording).map((node) => {
        const states = recording.nodes[node - 1]?.states ?? [];
        const spans = states.filter((state, i) => i === 0 || lifeClass(state) !== lifeClass(states[i - 1] as RecordedState));
        const changes = changesOf(states).filter(shows);
        return (
          <g key={node}>
            {spans.map((state, i) => {
              const [from, to] = [inView(state.atUs), inView(spans[i + 1]?.atUs ?? recording.endUs)];
              return to > from && <path key={i} class={lifeClass(state)} d={`M${from} ${y(node)}H${to}`} />;
            })}
            {changes.map(({ atUs, epoch }) => (
              <circle key={`at ${atUs}`} class={`change ${hueOf(epoch)}`} cx={x(atUs)} cy={y(node)} r={3} />
            ))}
          </g>
        );
      })}
      {electionsOf(recording)
        .filter(shows)
        .map(({ node, atUs, epoch }, i) => (
          <g key={`elected ${i}`} class={`elected ${hueOf(epoch)}`} transform={`translate(${Math.max(left + 10, x(atUs))} ${y(node)})`}>
            <circle r={10} />
            <path class="cover" d={CROWN} transform="scale(.7)" />
          </g>
        ))}
    </g>
  );
}

/** Faults and violations up to `untilUs`. */
export function FaultMarks({ recording, layout, untilUs }: LayerProps & { readonly untilUs: number }): JSX.Element {
  const { x, left, width, bottom, fromUs, toUs } = layout;
  const shown = momentsOf(recording).filter(({ kind, atUs }) => kind !== 'election' && atUs >= fromUs && atUs <= Math.min(toUs, untilUs));
  // The label of the playhead stands at `untilUs`, unless a violation does.
  const right = recording.violations.some(({ atUs }) => atUs === untilUs) ? width : Math.min(width, x(untilUs) - 20);
  return (
    <g>
      {withRoom(shown, x, 0, right).map(({ atUs, text, hue }, i) => (
        <g key={i} class={`moment ${hue}`}>
          <path d={`M${Math.max(left, x(atUs))} ${TOP - 4}V${bottom}`} />
          <text x={x(atUs)} y={TOP - 11}>
            {text}
          </text>
        </g>
      ))}
    </g>
  );
}

export function Axes({ layout, selected }: { readonly layout: Layout; readonly selected: number | undefined }): JSX.Element {
  const { x, y, left, height, lanes } = layout;
  return (
    <g>
      <rect class="cover" y={TOP - 4} width={left} height={height} />
      {ticksOf(layout).map(({ us, text }) => (
        <text key={text} class="tick" x={x(us)} y={height - 7}>
          {text}
        </text>
      ))}
      {lanes.map((name, i) => (
        <text key={i} class={classes('lane', i + 1 === selected && 'amber')} x={18} y={y(i + 1) + 4.5}>
          {shortened(name, LONGEST_NAME)}
        </text>
      ))}
    </g>
  );
}

const LABEL_HEIGHT = 19;

function operationText({ text, result, endUs }: RecordedOperation, atUs: number): string {
  return shortened(endUs !== null && endUs <= atUs ? `${text}: ${result}` : `${text} …`, 40);
}

/**
 * Operations that have begun, each with a bracket from its start to its end. A label stands above its lane, or below if that place
 * is taken. Marked operations choose first and always get a label.
 */
export function Operations({
  recording,
  layout,
  atUs,
  marked,
  marksAllowed,
}: LayerProps & { readonly atUs: number; readonly marked: readonly number[]; readonly marksAllowed: boolean }): JSX.Element {
  const { x, y, left, width: right, bottom, fromUs, toUs } = layout;
  const taken: { readonly top: number; readonly from: number; readonly to: number }[] = [];
  const shown = recording.operations
    .map((operation, row) => ({ operation, row, isMarked: marked.includes(row) }))
    .filter(({ operation: { startUs, endUs } }) => startUs <= Math.min(atUs, toUs) && (endUs ?? atUs) >= fromUs)
    .sort((a, b) => Number(b.isMarked) - Number(a.isMarked));
  const [sign, look] = marksAllowed ? ['? ', 'allowed'] : ['✕ ', 'marked'];
  const labels = shown.map(({ operation, row, isMarked }) => {
    const { node, startUs, endUs, outcome } = operation;
    const ended = endUs !== null && endUs <= atUs;
    const text = (isMarked ? sign : '') + operationText(operation, atUs);
    const width = text.length * 6 + 14;
    const from = Math.max(left, Math.min(x(startUs), right - width - 4));
    // Below the last lane, the label must end above the times of the axis.
    const [above, below] = [y(node) - 8 - LABEL_HEIGHT, Math.min(y(node) + 8, bottom + 6 - LABEL_HEIGHT)];
    // The words about the cone stand above the first lane.
    const places = node === 1 ? [below, above] : [above, below];
    const farther = [y(node) - 10 - 2 * LABEL_HEIGHT, y(node) + 10 + LABEL_HEIGHT];
    const isFree = (top: number): boolean =>
      !taken.some((other) => Math.abs(other.top - top) < LABEL_HEIGHT && from < other.to && other.from < from + width);
    const top = places.find(isFree) ?? (isMarked ? (farther.find(isFree) ?? places[0]) : undefined);
    if (top !== undefined) taken.push({ top, from, to: from + width + 2 });
    const edge = y(node) + (top !== undefined && top > y(node) ? 8 : -8);
    return (
      <g key={row} class={classes('label', ended && outcome === 'ok' && 'ok', isMarked && look)}>
        <path d={`M${x(startUs)} ${y(node)}V${edge}H${x(ended ? endUs : atUs)}${ended ? `V${y(node)}` : ''}`} />
        {top !== undefined && <rect x={from} y={top} width={width} height={LABEL_HEIGHT} rx={4} />}
        {top !== undefined && (
          <text x={from + width / 2} y={top + 13.5}>
            {text}
          </text>
        )}
      </g>
    );
  });
  return <g>{labels.reverse()}</g>;
}
