import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { raftSubject } from '../../api/built-in-protocols/index.ts';
import { drawPlan, replayOf, simulate } from '../../simulator/index.ts';
import { run } from '../shell/main.ts';
import { runInProcess as lightcone, recordingIo, rerunOf } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-verdicts-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

it('three generals with one traitor are unknown, as text and as JSON', async () => {
  const command = 'simulate generals --nodes 3 --liars 1 --seeds 2';
  const reason = 'in all 2 runs 1 node lied and the protocol tolerates none';
  expect(await lightcone(command)).toMatchObject({ code: 3, out: expect.stringContaining(`\nUNKNOWN ${reason}`) });
  const { code, out } = await lightcone(`${command} --json`);
  expect([code, JSON.parse(out)]).toMatchObject([3, { verdict: 'unknown', reason: expect.stringContaining(reason) }]);
});

it('a pass lists what it did not test', async () => {
  const { code, out } = await lightcone('simulate raft --seed 77 --black-box');
  expect([code, out]).toEqual([0, expect.stringContaining("Not tested: the protocol's own invariants")]);
});

it('a saved run without operations is unknown', async () => {
  const plan = { ...drawPlan(raftSubject(), 1), clients: 0, durationMs: 500, liveness: null };
  const file = join(folder, 'run.json');
  writeFileSync(file, JSON.stringify(replayOf('raft', plan, simulate(raftSubject(), plan))));
  const { code, out } = await lightcone(`simulate raft --scenario ${file}`);
  expect([code, out]).toEqual([3, expect.stringMatching(/^UNKNOWN no violation in \d+ steps, but there are no operations/m)]);
});

/** On a clock by which each seed takes six seconds. */
async function slowly(line: string): Promise<{ code: number; out: string }> {
  const io = recordingIo();
  const code = await run([...line.split(' '), '--parallel', '1'], { ...io, nowMs: () => 6000 * io.progressLines.length });
  return { code, out: io.outText() };
}

it('without --seeds or --until the search ends after 15 s, and too few seeds are no pass', async () => {
  const { code, out } = await slowly('simulate abd');
  expect([code, rerunOf(out)]).toEqual([3, 'simulate abd --seeds 3']);
  expect(out).toContain('UNKNOWN the search was stopped before it had covered 22 of the 25 seeds that a pass needs');
  expect(out).toContain('Stopped after 15 s, with 3 of 2,000 seeds covered. For more: --seeds 2000, or --until 10m');
  expect(JSON.parse((await slowly('simulate abd --json')).out)).toMatchObject({
    verdict: 'unknown',
    seeds: 3,
    stopped_by_default_limit: true,
  });
});

it('--seeds has no time limit', async () => {
  const { out } = await slowly('simulate abd --seeds 4');
  expect(out).toMatch(/^PASS {4}no violation in 4 seeds/m);
  expect(out).not.toContain('Stopped');
});
