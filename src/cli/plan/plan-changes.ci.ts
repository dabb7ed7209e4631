/** The uses of `lightcone plan` that take seconds; the others are in plan.test.ts. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { run } from '../shell/main.ts';
import { recordingIo } from '../testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-plan-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));
const example = new URL('../../../examples/plans/shop.yaml', import.meta.url).pathname;

async function plan(...args: string[]): Promise<{ code: number; out: string; err: string }> {
  const io = recordingIo();
  const code = await run(['plan', ...args], io);
  return { code, out: io.outText(), err: io.errText() };
}
const written = (text: string, name = 'plan.yaml'): string => {
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};

describe('lightcone plan FILE', () => {
  it('--simulate prints both figures', async () => {
    expect((await plan(example, '--simulate')).out).toMatch(/^ {2}singapore +296 +296$/m);
    const store = written('plan: 1\nname: a\nprotocol: eventual\nnodes: { paris: 2, sydney: 1 }', 'store.yaml');
    expect((await plan(store, '--simulate')).err).toMatch(/^LC_PLAN: a cannot be simulated: eventual is none of raft, paxos, pbft$/m);
  });

  it('--lose, --add-region and --move-leader print what changes', async () => {
    const lost = await plan(example, '--lose', 'frankfurt');
    expect(lost.out).not.toContain('messages between nodes');
    expect(lost.out).toMatch(/^shop without frankfurt: writes go on\. virginia-1 leads instead of frankfurt-1\.$/m);
    expect(lost.out).toMatch(/^ {2}frankfurt +116 → 389/m);
    expect((await plan(example, '--lose', 'frankfurt', '--lose', 'virginia/a')).out).toMatch(/nothing can be written/);
    expect((await plan(example, '--add-region', 'zurich', '--add-region', 'dublin')).out).toMatch(/16 → 24 messages/);
    expect((await plan(example, '--move-leader', 'virginia')).out).toMatch(/^ {2}virginia +231 → 116/m);
    expect((await plan(example, '--lose', 'frankfrt')).err).toMatch(/did you mean frankfurt\?/);
  });

  it('init asks five questions and writes a plan that can be read', () => {
    const command = new URL('../../../bin/lightcone.js', import.meta.url).pathname;
    const ask = (input: string) => spawnSync(process.execPath, [command, 'plan', 'init'], { cwd: folder, input, encoding: 'utf8' });
    const { status, stdout } = ask('store\nparis 2, dublin: 1\nparis 70 %, tokyo 30\n300 ms\nregion\n');
    expect([status, stdout.match(/\?/g)?.length, stdout]).toEqual([0, 5, expect.stringContaining('Next: npx lightcone plan plan.yaml')]);
    expect(readFileSync(join(folder, 'plan.yaml'), 'utf8')).toMatch(
      /clients:\n {2}paris: 70\n {2}tokyo: 30\nneeds:\n {2}writeMs: 300\n {2}survives: region/,
    );
    expect(ask('').status).toBe(2);
  });
});
