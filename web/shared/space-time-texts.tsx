/** The texts of messages in the space-time diagram of a service. Those of the explanation's steps choose their places first. */
import type { JSX } from 'preact';
import { type Excerpt, type Explanation, nameOf, type RecordedMessage, type Recording } from '../../src/report/index.ts';
import { classes, shortened } from './drawing.ts';
import { hueOfActor } from './explanation.tsx';
import type { Layout } from './space-time-layout.ts';

const HEIGHT = 15;
const CHARACTER_PX = 6.1;
/** A text is shortened to these lengths in turn, until it finds a place. */
const LENGTHS = [60, 34, 16];
/** With more messages in view, or less width, only the steps get a text. */
const NARROW_PX = 600;
const MOST_MESSAGES = 36;

interface Box {
  readonly from: number;
  readonly to: number;
  readonly middle: number;
}

interface TextsProps {
  readonly recording: Recording;
  readonly explanation: Explanation;
  readonly messages: readonly RecordedMessage[];
  readonly layout: Layout;
}

/** A place beside the ray that no lane and no other text takes. */
function placeOf(message: RecordedMessage, whole: string, { x, y, left, width, lanes }: Layout, taken: readonly Box[]) {
  const [fromY, toY] = [y(message.from), y(message.to)];
  const top = Math.min(fromY, toY);
  const rows = Array.from({ length: Math.floor(Math.abs(toY - fromY) / 4) }, (_, i) => top + 4 * i);
  // The labels of operations stand above the last lane.
  const free = rows.filter((row) => lanes.every((_, i) => Math.abs(y(i + 1) - row) > 9) && (lanes.at(-1) !== 'clients' || y(0) - row > 34));
  for (const text of LENGTHS.map((length) => shortened(whole, length)))
    for (const middle of free.sort((a, b) => Math.abs(a - toY) - Math.abs(b - toY))) {
      const rayX = x(message.sentUs + ((message.dueUs - message.sentUs) * (middle - fromY)) / (toY - fromY));
      const size = text.length * CHARACTER_PX + 6;
      const box = [rayX + 3, rayX - 3 - size]
        .map((from) => ({ from, to: from + size, middle }))
        .find(
          ({ from, to }) =>
            from >= left &&
            to <= width &&
            !taken.some((other) => Math.abs(other.middle - middle) < HEIGHT && from < other.to && other.from < to),
        );
      if (box !== undefined) return { ...box, text };
    }
  return null;
}

function Texts({ recording, explanation, messages, layout }: TextsProps): JSX.Element {
  const spoken = messages.filter(({ text }) => text !== '' && text !== 'connects');
  const steps = explanation.steps.flatMap((step) => {
    const isOwn = ({ from, to, deliveredUs, sentUs }: RecordedMessage): boolean =>
      (deliveredUs ?? sentUs) === step.atUs && nameOf(recording, from) === step.link?.[0] && nameOf(recording, to) === step.link[1];
    const message = spoken.find(isOwn);
    return message === undefined ? [] : [{ message, step }];
  });
  const others =
    spoken.length > MOST_MESSAGES || layout.width < NARROW_PX
      ? []
      : spoken.filter((each) => !steps.some(({ message }) => message === each));
  const all = [
    ...steps.sort((a, b) => Number(b.step.conflicts) - Number(a.step.conflicts)),
    ...others.map((message) => ({ message, step: null })),
  ];
  const taken: Box[] = [];
  const { x, y } = layout;
  const labels = all.map(({ message, step }, i) => {
    const place = placeOf(message, step === null ? message.text : `${step.actor} ${step.text}`, layout, taken);
    if (place === null) return null;
    taken.push(place);
    return (
      <g key={i} class={classes('said', step === null ? 'hue-0' : `step ${hueOfActor(explanation, step.actor)}`)}>
        <rect x={place.from} y={place.middle - HEIGHT / 2} width={place.to - place.from} height={HEIGHT} rx={3} />
        <text x={place.from + 3} y={place.middle + 3.5}>
          {place.text}
        </text>
      </g>
    );
  });
  return (
    <g>
      {steps.map(({ message: { from, to, sentUs, dueUs }, step }, i) => (
        <path key={i} class={`step-ray ${hueOfActor(explanation, step.actor)}`} d={`M${x(sentUs)} ${y(from)}L${x(dueUs)} ${y(to)}`} />
      ))}
      {labels}
    </g>
  );
}

/** The `overlay` of the diagram, if the run has an explanation. */
export const textsOf = ({ recording, explanation }: Excerpt) =>
  explanation && ((messages: readonly RecordedMessage[], layout: Layout) => <Texts {...{ recording, explanation, messages, layout }} />);
