/** Turns a case study or a failure pattern of `src/protocols/case-studies` into the exercise of a lesson. */
import type { ClusterPicture, Picture, Study, StudyRun } from '../../../src/protocols/case-studies/index.ts';
import type { LabProtocol } from '../../lab/model/lab-protocol.ts';
import { type Drawing, type Exercise, isClip, judged, type Variant } from '../model/lesson.ts';
import { type Clip, runClip } from '../model/runs.ts';

export type Show = (picture: Picture) => Clip | Drawing;

/** The same script in the playground's terms: a story holds only the settings that are controls. */
function clipOf(protocol: LabProtocol, picture: ClusterPicture): Clip {
  const { linkUs: _, settings, ...script } = picture.script;
  const controlled = Object.entries(settings).filter(([name]) => protocol.controls.some(({ setting }) => setting === name));
  return runClip(protocol, { ...script, settings: Object.fromEntries(controlled) }, picture);
}

/** Shows each simulated run with the one of `protocols` that it names. */
export const inPlayground =
  (...protocols: readonly LabProtocol[]): Show =>
  (picture) => {
    const protocol = protocols.find(({ definition }) => picture.kind === 'cluster' && definition.name === picture.protocol);
    if (protocol === undefined || picture.kind !== 'cluster') throw new Error('no protocol of the playground fits this run');
    return clipOf(protocol, picture);
  };

/** A number stays on the line of its unit. */
const unbroken = (text: string): string => text.replace(/(?<=\d) (?=m?s\b|%)/g, '\u00a0');
const withFigures = (text: string): string => unbroken(text).replaceAll('**', '==');

function paragraphsOf({ design, role, story }: StudyRun, index: number): readonly string[] {
  const [first = '', ...rest] = story.map(withFigures);
  return [index === 0 ? first : `**${role === 'fix' ? 'The fix: ' : ''}${role === 'fix' ? lowered(design) : design}.** ${first}`, ...rest];
}

const lowered = (text: string): string => text.replace(/^[A-Z](?![A-Z])/, (letter) => letter.toLowerCase());

export function exerciseOf({ setup, question, runs, detection, basis }: Study, show: Show): Exercise {
  const variants = runs.map(
    ({ design, outcome, role, picture }): Variant => ({
      rule: design,
      result: outcome,
      verdict: judged(role === 'fix', 'The fix', 'The failure'),
      shows: show(picture),
    }),
  );
  const isSameRun = ({ picture }: StudyRun, i: number): boolean => {
    const { shows } = variants[i] as Variant;
    return picture.kind !== 'cluster' || (isClip(shows) && shows.run.result.hash === picture.hash);
  };
  return {
    situation: [unbroken(setup)],
    question: question.text,
    options: question.choices.map((label) => ({ label, right: label === question.answer })),
    explanation: [
      ...runs.flatMap(paragraphsOf),
      ...(detection === undefined
        ? []
        : [
            `**The alert.** On this failure, \`lightcone watch\` raises \`${detection.alert}\`: “${detection.sentence}” ${detection.limits}`,
          ]),
      `**${basis.label}.** ${basis.note}`,
    ],
    variants: variants as [Variant, ...Variant[]],
    facts: {
      ...Object.fromEntries(runs.map(({ design, role, shown }) => [`“${design}” shows the ${role}`, shown])),
      'the pictures show the runs that the story tells': runs.every(isSameRun),
    },
  };
}
