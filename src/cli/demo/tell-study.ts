/** `lightcone demo NAME` runs a case study or a failure pattern, and prints its failure and its fix. */
import { exitCodes } from '../../base/core/index.ts';
import { isShown, type Study, withoutMarks } from '../../protocols/case-studies/index.ts';
import { PROGRAM } from '../shell/help.ts';
import { wrapped } from '../shell/report.ts';
import type { Io } from '../shell/verb.ts';

function inWords({ title, basis, setup, runs, detection }: Study, width: number): readonly string[] {
  const line = (text: string, indent = ''): string => wrapped(withoutMarks(text), indent, width);
  const told = runs.map(({ role, design, outcome, shown, story }) => {
    const heading = line(`${role.toUpperCase()}: ${design}. ${outcome}.`);
    const body = shown ? story : [`This run did not show the ${role}.`];
    return [heading, ...body.map((paragraph) => line(paragraph, '  '))].join('\n');
  });
  const alert = detection && [line(`ALERT ${detection.alert}: ${detection.sentence}`), line(detection.limits, '  ')].join('\n');
  return [
    [title, line(`${basis.label}. ${basis.note}`), ...(basis.url === undefined ? [] : [basis.url])].join('\n'),
    line(setup),
    ...told,
    ...(alert === undefined ? [] : [alert]),
  ];
}

/** The exit code is 0 only if the runs showed both the failure and the fix. */
export function tellStudy(study: Study, asJson: boolean, io: Io): number {
  const { name, title, basis, setup, detection } = study;
  const shown = isShown(study);
  if (asJson) {
    const runs = study.runs.map(({ picture: _, story, ...run }) => ({ ...run, story: story.map(withoutMarks) }));
    io.out(JSON.stringify({ name, title, shown, basis, setup, runs, detection }, null, 2));
  } else {
    const verdict = shown ? 'The failure and the fix were both shown.' : 'UNKNOWN: the runs did not show both the failure and the fix.';
    io.out([...inWords(study, io.width), `${verdict}\nWith pictures: ${PROGRAM} lab, under Course`].join('\n\n'));
  }
  return shown ? exitCodes.pass : exitCodes.unknown;
}
