import { describe, expect, it } from 'vitest';
import { serversOf, stateAt } from '../../verdicts/report/index.ts';
import { caseStudies, failurePatterns } from './all-studies.ts';
import { grouped, isShown, type StudyRun } from './study.ts';

/** The outcome of each run, and the figures that its story stresses. A change here means that the story must be read again. */
const expected: { readonly [name: string]: readonly (readonly string[])[] } = {
  'bitcoin-fork': [
    ['Two chains', '14 blocks', '9'],
    ['Old chain wins', '12 blocks'],
  ],
  overselling: [
    ['4 sold', '4 sales of 2 items'],
    ['5 sold', '5 sales of 2 items'],
    ['2 sold', '2 sold'],
  ],
  'split-control-plane': [
    ['Pod 1', 'no answer', '1.0 s'],
    ['No answer', '900 ms'],
  ],
  'two-primaries': [
    ['Both get it', '10 ms', '1.7 s'],
    ['Only the west', 'no answer', '174 ms'],
  ],
  discovery: [
    ['7,117 missed', '11 rounds', '7,117 instances'],
    ['All in 25 rounds', '25 rounds'],
  ],
  'information-lag': [
    ['No such order', '2.0 s'],
    ['An error', '110 ms'],
  ],
  'split-brain': [
    ['A is lost', '2.8 s', 'B'],
    ['Nothing is lost', 'no answer'],
  ],
  'consensus-timeouts': [
    ['0 of 3 writes', '19 terms', '0 leaders'],
    ['3 of 3 writes', '1 term'],
  ],
  byzantine: [
    ['They differ', 'x = 9', 'x = 1'],
    ['They agree', 'x = 1'],
  ],
  cascade: [
    ['6 of 6 wrong', '9.6 s'],
    ['2 of 6 wrong', '2 services'],
  ],
};

const figuresOf = ({ outcome, story }: StudyRun) => [
  outcome,
  ...[...story.join(' ').matchAll(/\*\*(.*?)\*\*/g)].map(([, figure]) => figure),
];

describe.each(Object.entries({ ...caseStudies, ...failurePatterns }))('%s', (name, run) => {
  const study = run();

  it('shows its failure and its fix, with the figures for which its story was written', () => {
    expect(study.name).toBe(name);
    expect(study.runs.map(figuresOf)).toEqual(expected[name]);
    expect(isShown(study)).toBe(true);
    expect(study.runs.flatMap(({ story }) => story).join()).not.toMatch(/undefined|NaN|Infinity/);
  });

  it('has pictures that last until every server has its final value', () => {
    for (const { picture } of study.runs) {
      if (picture.kind !== 'cluster') continue;
      const { recording, endMs } = picture;
      const valuesAt = (atUs: number) => serversOf(recording).map((node) => stateAt(recording, node, atUs)?.value);
      expect(valuesAt(endMs * 1000)).toEqual(valuesAt(recording.endUs));
    }
  });

  it('offers the computed answer among its choices', () => {
    expect(study.question.choices.filter((choice) => choice === study.question.answer)).toHaveLength(1);
  });

  it('names its source, or calls itself an illustration', () => {
    expect(study.basis.label).toMatch(study.basis.url === undefined ? /^Illustration/ : /^Source: /);
  });
});

it('a study is not shown if one run misbehaves, or if it has no fix', () => {
  const study = caseStudies.overselling?.() as Parameters<typeof isShown>[0];
  expect(isShown({ ...study, runs: study.runs.map((run, i) => ({ ...run, shown: i !== 1 })) })).toBe(false);
  expect(isShown({ ...study, runs: study.runs.slice(0, -1) })).toBe(false);
});

it('large numbers are grouped in thousands', () => {
  expect([7, 999, 7117, 100_000, 1_234_567].map(grouped)).toEqual(['7', '999', '7,117', '100,000', '1,234,567']);
});

it('the picture of the PBFT replica that was lied to shows the batch that it committed', () => {
  const picture = failurePatterns.byzantine?.().runs.at(-1)?.picture;
  if (picture?.kind !== 'cluster') throw new Error('the fix has no simulated run');
  const { recording } = picture;
  const committedAt = (node: number) =>
    stateAt(recording, node, recording.endUs)
      ?.entries?.filter(({ settled }) => settled)
      .map(({ id, text }) => [id, text]);
  expect(committedAt(2)).toHaveLength(1);
  expect(committedAt(4)).toEqual(committedAt(2));
});
