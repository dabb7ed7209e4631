import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { Figure } from '../../bench/measure.ts';
import { type Bug, bugs } from '../../bench/real-bugs/catalog.ts';
import { figuresOf, type Row } from '../../bench/real-bugs/figures.ts';
import { services } from '../../bench/real-bugs/install.ts';
import type { Result } from '../../bench/real-bugs/saved.ts';
import { readSettings } from '../../bench/real-bugs/settings.ts';
import { type Program, programFields } from '../../bench/real-bugs/stress/program.ts';
import { checkedOperations } from '../../src/programs/testing.ts';
import { meets } from '../../tools/bench-record.ts';

describe('the entries of the benchmark real-bugs', () => {
  it('match the folders of the services', () => {
    expect([...bugs.map(({ name }) => name), 'support'].sort()).toEqual(readdirSync(services).sort());
  });

  it.each(bugs)('$name has a report, exact versions, and a valid program that sets no faults', async (bug) => {
    expect(bug.report).toMatch(/^https:\/\/github\.com\/[\w.-]+\/[\w.-]+\/(issues|pull)\/\d+$/);
    for (const version of [bug.affected, bug.fixed ?? bug.affected, ...Object.values(bug.dependencies)])
      expect(version).toMatch(/^\d+\.\d+\.\d+$/);
    expect(bug.fixed).not.toBe(bug.affected);
    expect(bug.reason.test('check: fetch failed')).toBe(false);

    const folder = join(services, bug.name);
    const url = pathToFileURL(join(folder, 'program.js'));
    const program = (await import(url.href)).default as Program;
    expect('replicas' in program).toBe(bug.needsReplicas);
    const hasServers = (program.databases ?? []).every((database) => ['postgres', 'redis'].includes(database));
    expect(bug.hasStressTest).toBe(hasServers && !bug.needsReplicas);
    expect([...programFields, 'replicas']).toEqual(expect.arrayContaining(Object.keys(program)));
    expect(checkedOperations({ ...program }, bug.name, url).instances).not.toHaveLength(0);

    const sources = globSync('*.js', { cwd: folder }).map((file) => readFileSync(join(folder, file), 'utf8'));
    const imported = sources.flatMap((text) => text.match(/(?<= from ')(?!node:|\.)(@[\w-]+\/)?[\w-]+/g) ?? []);
    expect(imported).toContain(bug.package);
    expect([bug.package, ...(bug.releasedWith ?? []), ...Object.keys(bug.dependencies)]).toEqual(expect.arrayContaining(imported));
  });
});

describe('the figures of the benchmark real-bugs', () => {
  const bug: Bug = { ...(bugs[0] as Bug), fixed: '9.9.9', blind: true, reason: /lost update/, withoutCheck: /^race:.*wallets/ };
  const passed: Result = { verdict: 'pass', message: '', count: 200, cpuSeconds: 30, limit: 200, commit: 'abc', sources: '', service: '' };
  const found: Result = { ...passed, verdict: 'violation', message: 'check: a lost update' };
  const race = { name: 'race:pay+pay:wallets', kind: 'race', summary: 'a lost update', details: [] };
  const withoutCheck: Result = { ...found, findings: [{ ...race, name: 'race:pay+pay:log' }, race] };
  const withReplicas: Row = { bug: { ...bug, needsReplicas: true, hasStressTest: false }, affected: found, fixed: passed };
  const figuresWith = (changes: Partial<Row>, replicated = withReplicas): Figure[] =>
    figuresOf([
      ...Array(20).fill({ bug, affected: found, 'without-check': withoutCheck, fixed: passed, stress: passed, ...changes }),
      ...Array(5).fill(replicated),
    ]);
  const missedBars = (changes: Partial<Row>, replicated?: Row): string[] =>
    figuresWith(changes, replicated)
      .filter((figure) => meets(figure) === false)
      .map(({ metric }) => metric);

  it('meet all bars if only the simulator finds the bugs', () => {
    expect(missedBars({})).toEqual([]);
  });

  it('do not count a violation for another reason', () => {
    expect(missedBars({ affected: { ...found, message: 'a crash' } })).toContain('found within 100 seeds, for the right reason');
  });

  it('count a search without check only if a finding shows the bug', () => {
    const bar = ['found without `check`, for the right reason'];
    const { withoutCheck: _, ...crashing } = bug;
    expect(missedBars({ 'without-check': { ...found, findings: [{ ...race, name: 'race:pay+pay:log' }] } })).toEqual(bar);
    expect(missedBars({ bug: { ...bug, withoutCheck: null } })).toEqual(bar);
    expect(missedBars({ bug: crashing })).toEqual(bar);
    expect(missedBars({ bug: crashing, 'without-check': { ...found, findings: [{ ...race, kind: 'crash' }] } })).toEqual([]);
  });

  it('do not count a fixed version that did not run, ran too few seeds or is unknown', () => {
    for (const fixed of [undefined, { ...passed, count: 199 }, { ...passed, verdict: 'unknown' as const }])
      expect(missedBars({ fixed })).toEqual(['fixed versions that pass 200 seeds']);
  });

  it('do not count a stress test that did not run, or had less CPU time', () => {
    for (const stress of [undefined, { ...passed, limit: 29 }])
      expect(missedBars({ stress })).toEqual(['bugs with a stress test of the same CPU time']);
  });

  it('do not count a bug with replicas as a win over the stress test', () => {
    const figures = figuresWith({ stress: found });
    expect(figures.find(({ metric }) => metric === 'found by the simulator, against the stress test')?.note).toBe('20 against 20');
    expect(figures.at(-1)?.note).toContain('stress: not compared');
  });

  it('count a bug on MySQL or MongoDB neither in the comparison nor as a bug of replicas', () => {
    const row = { ...withReplicas, bug: { ...bug, hasStressTest: false } };
    expect(missedBars({}, row)).toEqual(['of these, bugs of replicas and failovers']);
    expect(figuresWith({}, row).at(-1)?.note).toContain('stress: not compared');
  });

  it('miss a bar if the bugs with replicas are not found', () => {
    expect(missedBars({}, { ...withReplicas, affected: passed })).toContain('of these, bugs of replicas and failovers');
  });

  it('miss a bar if only the stress test finds a bug', () => {
    expect(missedBars({ affected: passed, stress: found })).toContain('found by the stress test alone');
  });
});

it('the benchmark real-bugs refuses an unknown part', () => {
  expect(() => readSettings({ REAL_BUGS_PARTS: 'fixed,buggy' })).toThrow(
    'REAL_BUGS_PARTS takes affected, without-check, fixed, stress, none, not "buggy"',
  );
});
