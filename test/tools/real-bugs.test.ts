import { globSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, it } from 'vitest';
import type { Figure } from '../../bench/measure.ts';
import { type Bug, bugs } from '../../bench/real-bugs/catalog.ts';
import { figuresOf } from '../../bench/real-bugs/figures.ts';
import { services } from '../../bench/real-bugs/install.ts';
import { mergeResults, readKeptResults } from '../../bench/real-bugs/kept-results.ts';
import type { Part } from '../../bench/real-bugs/outcome.ts';
import type { Result } from '../../bench/real-bugs/saved.ts';
import { readSettings } from '../../bench/real-bugs/settings.ts';
import { type Program, programFields } from '../../bench/real-bugs/stress/program.ts';
import { summarize } from '../../bench/real-bugs/summary.ts';
import { upgrades, upgradesFolder } from '../../bench/real-bugs/upgrades.ts';
import { defaultFaults } from '../../src/services/definition/index.ts';
import { checkedOperations } from '../../src/services/simulated-runner/testing.ts';
import { newestRecords, rowOfFigure } from '../../tools/bench-record.ts';

type Row = { readonly bug: Bug } & { readonly [part in Part]?: Result | undefined };
type SimulatedProgram = Program & { readonly upgradeFrom?: string; readonly faults?: readonly string[] };

/** Also validates the program, except for its faults and its previous release, which exists only once it is installed. */
async function loadProgram(folder: string): Promise<SimulatedProgram> {
  const url = pathToFileURL(join(folder, 'program.js'));
  const program = (await import(url.href)).default as SimulatedProgram;
  const { upgradeFrom: _, faults: __, ...definition } = program;
  expect(checkedOperations(definition, 'program', url).instances).not.toHaveLength(0);
  return program;
}

function importedPackages(folder: string): string[] {
  const sources = globSync('*.js', { cwd: folder }).map((file) => readFileSync(join(folder, file), 'utf8'));
  return sources.flatMap((text) => text.match(/(?<= from ')(?!node:|\.)(@[\w.-]+\/)?[\w.-]+/g) ?? []);
}

describe('the entries of the benchmark real-bugs', () => {
  it('match the folders of the services', () => {
    expect([...bugs.map(({ name }) => name), 'support', 'time'].sort()).toEqual(readdirSync(services).sort());
  });

  it.each(bugs)('$name has a report, exact versions, and a valid program that chooses no faults', async (bug) => {
    expect(bug.report).toMatch(/^https:\/\/github\.com\/[\w.-]+\/[\w.-]+\/(issues|pull)\/\d+$/);
    for (const version of [bug.affected, bug.fixed ?? bug.affected, bug.previous ?? bug.affected, ...Object.values(bug.dependencies)])
      expect(version).toMatch(/^\d+\.\d+\.\d+$/);
    expect(bug.fixed).not.toBe(bug.affected);
    expect(bug.reason.test('check: fetch failed')).toBe(false);

    const folder = join(services, bug.name);
    const program = await loadProgram(folder);
    expect('replicas' in program).toBe(bug.needsReplicas);
    expect(program.upgradeFrom).toBe(bug.previous && './previous');
    expect(program.faults).toEqual(bug.hasTimeFaults ? [...defaultFaults, 'calendar', 'clock-skew'] : undefined);
    const hasServers = (program.databases ?? []).every((database) => ['postgres', 'redis'].includes(database));
    expect(bug.hasStressTest).toBe(hasServers && Object.keys(program).every((field) => programFields.includes(field)));
    expect([...programFields, 'replicas', 'upgradeFrom', 'faults', 'atLeastOnce']).toEqual(expect.arrayContaining(Object.keys(program)));

    const imported = importedPackages(folder);
    expect(imported).toContain(bug.package);
    expect([bug.package, ...(bug.releasedWith ?? []), ...Object.keys(bug.dependencies)]).toEqual(expect.arrayContaining(imported));
  });
});

describe('the upgrades of real packages', () => {
  it('match their folders', () => {
    expect(Object.keys(upgrades).sort()).toEqual(readdirSync(upgradesFolder).sort());
  });

  it.each(Object.entries(upgrades))('%s has a valid program without a check, and its packages in both releases', async (_, upgrade) => {
    const program = await loadProgram(upgrade.folder);
    expect(program.upgradeFrom).toBe('./previous');
    expect(program.check).toBeUndefined();
    for (const packages of [upgrade.previous, upgrade.current])
      expect(Object.keys(packages)).toEqual(expect.arrayContaining(importedPackages(upgrade.folder)));
  });
});

describe('the figures of the benchmark real-bugs', () => {
  const bug: Bug = { ...(bugs[0] as Bug), fixed: '9.9.9', blind: true, reason: /lost update/, withoutCheck: /^race:.*wallets/ };
  const passed: Result = { verdict: 'pass', message: '', count: 200, cpuSeconds: 30, limit: 200, commit: 'abc', sources: '', service: '' };
  const found: Result = { ...passed, verdict: 'violation', message: 'check: a lost update' };
  const race = { name: 'race:pay+pay:wallets', kind: 'race', summary: 'a lost update', details: [] };
  const withoutCheck: Result = { ...found, findings: [{ ...race, name: 'race:pay+pay:log' }, race] };
  const withReplicas: Row = { bug: { ...bug, needsReplicas: true, hasStressTest: false }, affected: found, fixed: passed };
  const figuresOfResults = (rows: readonly Row[]): Figure[] => figuresOf(rows.map((row) => ({ bug: row.bug, ...summarize(row.bug, row) })));
  const figuresWith = (changes: Partial<Row>, replicated = withReplicas): Figure[] =>
    figuresOfResults([
      ...Array(20).fill({ bug, affected: found, 'without-check': withoutCheck, fixed: passed, stress: passed, ...changes }),
      ...Array(5).fill(replicated),
    ]);
  const missedBars = (changes: Partial<Row>, replicated?: Row): string[] =>
    figuresWith(changes, replicated)
      .filter((figure) => rowOfFigure(figure).verdict === 'MISSED')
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
      expect(missedBars({ fixed })).toEqual([
        'fixed versions with a complete, passing search of 200 seeds (an incomplete search is not a false alarm)',
      ]);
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

  it('leave the comparison unmeasured while one stress test is missing', () => {
    const figures = figuresOfResults([
      { bug, affected: found, stress: passed },
      { bug, affected: found },
    ]);
    expect(figures.map(rowOfFigure).flatMap(({ metric, verdict }) => (verdict === 'not measured' ? metric : []))).toEqual([
      'found by the stress test alone',
      'found by the simulator, against the stress test',
    ]);
  });

  it('charge the CPU time of misses to the found bugs, and count only bugs that both sides searched for', () => {
    const figures = figuresOfResults([
      { bug, affected: { ...found, cpuSeconds: 20 }, stress: { ...found, cpuSeconds: 4 } },
      { bug, affected: { ...found, cpuSeconds: 30 }, stress: { ...passed, cpuSeconds: 31 } },
      { bug, affected: { ...passed, cpuSeconds: 100 }, stress: { ...passed, cpuSeconds: 101 } },
      { bug, affected: { ...found, cpuSeconds: 1 } },
    ]);
    expect(figures.filter(({ metric }) => metric.startsWith('CPU time for each found bug'))).toMatchObject([
      {
        value: 75,
        note: 'found 2 of 3 in 150 CPU s, of which 100 went to its misses; 20.0 CPU s for each of the 1 that both found; results: 3 at abc',
      },
      { value: 136, note: expect.stringContaining('found 1 of 3 in 136 CPU s, of which 132 went to its misses; 4.0 CPU s') },
    ]);
  });

  it('keep the parts that a run left out, and a stress test beside the search that set its CPU time', () => {
    const kept = summarize(bug, { affected: found, fixed: passed, stress: passed });
    const fresh = summarize(bug, { affected: { ...found, cpuSeconds: 5, commit: 'def' } });
    expect(mergeResults(kept, fresh, '')).toMatchObject({
      affected: { commit: 'def' },
      fixed: { commit: 'abc' },
      stress: { beside: { cpuSeconds: 30, commit: 'abc' } },
    });
    expect(mergeResults(kept, fresh, 'a changed service')).toEqual(fresh);
  });

  it('replace a kept result by a shorter search only if that has a violation', () => {
    const kept = summarize(bug, { fixed: passed });
    const commitAfter = (result: Result): string | undefined =>
      mergeResults(kept, summarize(bug, { fixed: { ...result, limit: 5, count: 5, commit: 'def' } }), '').fixed?.commit;
    expect([passed, found].map(commitAfter)).toEqual(['abc', 'def']);
  });

  it('are in the record as the kept results give them', () => {
    const kept = readKeptResults();
    const recorded = newestRecords().find(({ name }) => name === 'real-bugs');
    expect(recorded?.figures).toEqual(figuresOf(bugs.map((each) => ({ bug: each, ...kept[each.name] }))));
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
