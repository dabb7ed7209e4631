/** The files that `lightcone simulate` writes for a failure. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { parseReplay, simulate } from '../../simulator/index.ts';
import { protocolNamed } from '../simulate/protocols.ts';
import { runInProcess as lightcone } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-verbs-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

describe('lightcone simulate', () => {
  it('saves a small failing run that replays to the same violation', async () => {
    const file = join(folder, 'failure.json');
    const { code, out } = await lightcone(`simulate raft --mutant double-vote --json --save ${file}`);
    const report = JSON.parse(out) as { verdict: string; violation: { invariant: string }; replay: unknown };
    const replay = parseReplay(JSON.parse(readFileSync(file, 'utf8')));
    const result = simulate(protocolNamed('raft').subject('double-vote'), replay.plan);
    expect([code, report.verdict, replay.violation?.invariant]).toEqual([1, 'violation', report.violation.invariant]);
    expect([result.violation, result.hash]).toEqual([replay.violation, replay.hash]);
    const repeated = await lightcone(`simulate raft --scenario ${file}`);
    expect([repeated.code, repeated.out]).toEqual([1, expect.stringMatching(/^The run is the one that was saved, to the byte\.$/m)]);
    expect(repeated.out).toMatch(/^A saved run of raft, mutant double-vote/);
    expect((await lightcone(`simulate paxos --scenario ${file}`)).err).toMatch(/^LC_USAGE: .* is a run of raft, not of paxos/);
    expect((await lightcone(`simulate raft --scenario ${file} --seed 4`)).err).toMatch(/^LC_USAGE: .*--seed does not go with it/);
    // Another bug than the one that was saved.
    const other = await lightcone(`simulate raft --scenario ${file} --mutant hides-the-leader --json`);
    expect([other.code, JSON.parse(other.out)]).toEqual([0, expect.objectContaining({ verdict: 'pass', as_saved: false })]);
    expect((await lightcone(`simulate raft --seeds 1 --save ${file}`)).err).toMatch(/^LC_FILE_EXISTS: .*failure\.json is there already/);
  });

  it('writes the small failing run, or a scenario, as one page; nothing where there is no violation', async () => {
    const [small, scenario, none] = ['small.html', 'scenario.html', 'none.html'].map((name) => join(folder, name)) as [
      string,
      string,
      string,
    ];
    expect((await lightcone(`simulate raft --mutant double-vote --html ${small}`)).code).toBe(1);
    expect(readFileSync(small, 'utf8')).toMatch(/<title>raft: [a-z-]+ at seed \d+/);
    expect((await lightcone(`simulate raft --mutant double-vote --html ${small}`)).err).toMatch(/^LC_FILE_EXISTS/);
    expect((await lightcone(`simulate raft --scenario examples/scenarios/calm.yaml --html ${scenario}`)).code).toBe(0);
    expect(readFileSync(scenario, 'utf8')).toContain('PASS: every check that applies holds.');
    expect((await lightcone(`simulate raft --seeds 1 --html ${none}`)).err).toContain(`No violation: ${none} was not written.`);
  });
});
