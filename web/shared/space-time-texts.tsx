/** The texts of messages in the space-time diagram of a service. Those of the explanation's steps choose their places first. */
import type { JSX } from 'preact';
import { type Excerpt, type Explanation, nameOf, type RecordedMessage, type Recording } from '../../src/verdicts/report/index.ts';
import { classes } from './drawing.ts';
import { hueOfActor } from './explanation.tsx';
import type { Layout } from './space-time-layout.ts';
import { type Box, HEIGHT, placeOf } from './text-places.ts';

/** With more messages in view, or less width, only the steps get a text. */
const NARROW_PX = 600;
const MOST_MESSAGES = 36;

interface TextsProps {
  readonly recording: Recording;
  readonly explanation: Explanation;
  readonly messages: readonly RecordedMessage[];
  readonly layout: Layout;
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
    const place = placeOf(message, step === null ? message.text : `${step.actor} ${step.text}`, layout, taken, step?.atUs);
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
