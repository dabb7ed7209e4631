import { expect, it } from 'vitest';
import { caseStudies, failurePatterns, overselling } from '../../protocols/case-studies/index.ts';
import { recordingIo, runInProcess } from '../testing.ts';
import { tellStudy } from './tell-study.ts';

it.each(Object.keys({ ...caseStudies, ...failurePatterns }))('demo %s prints its basis, its failure and its fix', async (name) => {
  const { code, out } = await runInProcess(`demo ${name}`);
  expect(out).toMatch(/^(Illustration|Source: )[\s\S]*^FAILURE: [\s\S]*^FIX: [\s\S]*^The failure and the fix were both shown\.$/m);
  expect(out.includes('\nALERT ')).toBe(name in failurePatterns);
  expect(out).not.toContain('**');
  expect(code).toBe(0);
});

it('--json has the outcome of each run, and no recording', async () => {
  const { code, out } = await runInProcess('demo two-primaries --json');
  const runs = [
    { role: 'failure', outcome: 'Both get it', shown: true },
    { role: 'fix', outcome: 'Only the west', shown: true },
  ];
  expect(JSON.parse(out)).toMatchObject({ name: 'two-primaries', shown: true, basis: { label: 'Illustration' }, runs });
  expect([code, out.includes('recording')]).toEqual([0, false]);
});

it.each([false, true])('a fix that was not shown gives exit code 3, and its story is not told as text (JSON: %s)', (asJson) => {
  const study = overselling();
  const io = recordingIo();
  expect(tellStudy({ ...study, runs: study.runs.map((run) => ({ ...run, shown: run.role === 'failure' })) }, asJson, io)).toBe(3);
  expect(io.outText()).toMatch(asJson ? /^ {2}"shown": false/m : /This run did not show the fix\.[\s\S]*^UNKNOWN: /m);
});

it.each([
  ['demo bitcoin', 'bitcoin-fork'],
  ['demo constructor', 'overselling'],
  ['demo --json', '--json needs the name of a case study'],
  ['demo discovery --seed 2', 'discovery is one fixed run and takes no --seed'],
])('%s is refused', async (line, sentence) => {
  const { code, err } = await runInProcess(line);
  expect([code, err]).toEqual([2, expect.stringContaining(sentence)]);
});
