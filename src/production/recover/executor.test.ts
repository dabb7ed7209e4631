import { appendFileSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { beforeEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { replicationGraph, watchedSystem } from '../watch/index.ts';
import { applyPlan, undoPlan } from './executor.ts';
import { parseHostCommands } from './host-commands.ts';
import { isFailedCommand } from './host-process.ts';
import { Journal } from './journal.ts';
import { onHost } from './on-host.ts';
import { recoveriesIn } from './recovery-folder.ts';
import { fileNameOf } from './saved-files.ts';
import { type RecoverableCluster, Redo, type Step, type StepContext } from './step.ts';

const plan = { system: 'postgres', nodes: ['a:1', 'b:2'], keep: 'a:1', sides: [], evidence: [] };
const healthy = {
  node: 'a:1',
  cluster: 'c',
  instance: 'a',
  role: 'primary',
  epoch: 1,
  position: 1,
  heldBack: null,
  receives: true,
} as const;

let root = '';
let log: string[] = [];
let change: string | null = null;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), 'lightcone-recovery-'));
  [log, change] = [[], null];
  onTestFinished(() => rmSync(root, { recursive: true }));
  recoveriesIn(root).current.journal.begin(plan);
});

function step(id: string, more: Partial<Step> = {}, work = async (_: StepContext) => {}): Step {
  const run = async (context: StepContext) => {
    log.push(id);
    await work(context);
  };
  return { id, title: id, undo: { title: id, run: async () => void log.push(`undo ${id}`) }, run, ...more };
}

/** Each call opens the folder anew, as a new process does. */
function run<T>(
  action: (...args: Parameters<typeof applyPlan>) => T,
  steps: readonly Step[],
  hosts = {},
  signal = new AbortController().signal,
) {
  const cluster = {
    system: watchedSystem(['postgres:']),
    look: async () => replicationGraph([healthy]),
    steps: () => steps,
    changeSince: () => change,
  };
  return action(cluster as unknown as RecoverableCluster, recoveriesIn(root).current, { hosts, signal, print() {}, progress() {} });
}

const failingOnce = (error: Error) => vi.fn(async () => {}).mockRejectedValueOnce(error);

const saving = step('save', {}, async (context) => {
  const path = `${context.folderToSave('b:2')}/rows`;
  await context.files.writeText(path, `rows ${log.length}`);
  context.reportSaved({ node: 'b:2', counts: [], conflicts: 0, examples: [], gaps: [], files: [{ path, use: '' }] });
});

describe('the executor', () => {
  it('journals a step before it runs, and resumes with the step that failed', async () => {
    const seen = async () => expect(recoveriesIn(root).current.journal.steps.get('first')).toBe('begun');
    const steps = [step('first', {}, seen), step('second', {}, failingOnce(new Error('crash'))), step('third')];
    await expect(run(applyPlan, steps)).rejects.toThrow('crash');
    await run(applyPlan, steps);
    expect(log).toEqual(['first', 'second', 'second', 'third']);
  });

  it('runs no further step once the situation has changed', async () => {
    const promote = async () => {
      change = 'c has become a primary';
    };
    const steps = [step('first', {}, promote), step('second')];
    await expect(run(applyPlan, steps)).rejects.toThrow('changed since the plan: c has become a primary');
    expect(log).toEqual(['first']);
  });

  it('repeats an outdated save into a new folder, and keeps the first one', async () => {
    await run(applyPlan, [step('fence'), saving, step('stop', {}, failingOnce(new Redo('save', 'it wrote')))]);
    expect(log).toEqual(['fence', 'save', 'stop', 'save', 'stop']);
    expect(['b+2', 'b+2-2'].map((name) => readFileSync(join(root, '1/saved', name, 'rows'), 'utf8'))).toEqual(['rows 2', 'rows 4']);
    expect(statSync(join(root, '1/saved/b+2/rows')).mode & 0o777).toBe(0o600);
  });

  it('does not keep the save of a side that a later plan makes the winner', async () => {
    await run(applyPlan, [saving]);
    const { journal } = recoveriesIn(root).current;
    journal.begin(plan);
    expect(journal.kept).toHaveLength(1);
    journal.begin({ ...plan, keep: 'b:2' });
    expect(journal.kept).toEqual([]);
  });

  it('gives up on a loser that keeps writing', async () => {
    const stop = step('stop', {}, () => Promise.reject(new Redo('save', 'it wrote')));
    await expect(run(applyPlan, [saving, stop, step('resync')])).rejects.toThrow('it wrote, again and again');
    expect(log).not.toContain('resync');
  });

  it('discards nothing if a saved file has changed', async () => {
    const damage = step('damage', {}, async ({ files }) => appendFileSync(files.path('saved/b+2/rows'), '!'));
    await expect(run(applyPlan, [saving, damage, step('resync', { discards: true })])).rejects.toThrow('is missing or has changed');
    expect(log).toEqual(['save', 'damage']);
  });

  it('leaves nothing of a file whose writing failed', async () => {
    const half = step('save', {}, ({ files }) =>
      files.write('rows', (file) => Promise.reject(file.write('x'.repeat(2 << 20)) ?? new Error('lost'))),
    );
    await expect(run(applyPlan, [half])).rejects.toThrow('lost');
    expect(['rows', 'rows.partial'].filter((name) => existsSync(join(root, '1', name)))).toEqual([]);
  });

  it('undoes in reverse order, and resumes the automation only when asked to', async () => {
    const pause = step('pause', { undo: { title: '', resumesAutomation: true, run: async () => void log.push('resume') } });
    const steps = [pause, step('fence'), step('stop', {}, failingOnce(new Error('crash'))), step('resync', { undo: 'irreversible' })];
    await run(applyPlan, steps).catch(() => log.splice(0));
    expect(await run(undoPlan, steps)).toBe(true);
    expect(log).toEqual(['undo stop', 'undo fence']);
    expect(await run(undoPlan, steps)).toBe(true);
    expect(await run((...args) => undoPlan(...args, true), steps)).toBe(false);
    expect(log.at(-1)).toBe('resume');
    expect(recoveriesIn(root).current.files.folder).toBe(join(root, '2'));
  });

  it('undoes nothing once an irreversible step has begun', async () => {
    const steps = [step('fence'), step('resync', { undo: 'irreversible' }, failingOnce(new Error('crash')))];
    await run(applyPlan, steps).catch(() => log.splice(0));
    await expect(run(undoPlan, steps)).rejects.toThrow('has begun and is irreversible');
    expect(log).toEqual([]);
  });
});

describe('a host command', () => {
  const rewind = [step('resync', {}, (context) => context.runHostCommand('b:2', 'rewind'))];
  const node = (script: string, ...args: string[]) => ({
    'b:2': { rewind: [process.execPath, '-e', `const fs = require('fs'); ${script}`, root, ...args] },
  });

  it('gets its arguments as they are, with the placeholders filled', async () => {
    await run(
      applyPlan,
      rewind,
      node("fs.writeFileSync(process.argv[1] + '/args', process.argv.slice(2).join('|'))", '$(id) *', '{host}:{port} to {keepHost}'),
    );
    expect(readFileSync(join(root, 'args'), 'utf8')).toBe('$(id) *|b:2 to a');
  });

  it('that stopped a server is run again if the server has come back', async () => {
    const hosts = { 'b:2': { stop: node("fs.appendFileSync(process.argv[1] + '/stops', 'x')")['b:2'].rewind } };
    const stops = () => (existsSync(join(root, 'stops')) ? readFileSync(join(root, 'stops'), 'utf8') : '');
    const stop = [step('stop', {}, (context) => onHost(context, 'b:2', 'stop', [], async () => stops() === 'xx' || 'it still answers'))];
    const impatiently = (...[cluster, folder, surroundings]: Parameters<typeof applyPlan>) =>
      applyPlan(cluster, folder, { ...surroundings, waitMs: 1 });
    await expect(run(impatiently, stop, hosts)).rejects.toThrow('it still answers');
    await run(applyPlan, stop, hosts);
    expect(stops()).toBe('xx');
  });

  it('goes on when the recovery is interrupted, and is awaited instead of being started again', async () => {
    const hosts = node(
      "fs.appendFileSync(process.argv[1] + '/runs', 'x'); setInterval(() => fs.existsSync(process.argv[1] + '/end') && process.exit(), 10)",
    );
    const interruption = new AbortController();
    const first = run(applyPlan, rewind, hosts, interruption.signal);
    await vi.waitUntil(() => existsSync(join(root, 'runs')), 60_000);
    interruption.abort();
    await expect(first).rejects.toMatchObject({ code: 'LC_INTERRUPTED' });
    const second = run(applyPlan, rewind, hosts);
    await vi.waitUntil(() => log.length === 2, 60_000);
    writeFileSync(join(root, 'end'), '');
    await second;
    expect(readFileSync(join(root, 'runs'), 'utf8')).toBe('x');
  });

  it('a host command gets login variables only through `inherit`, its error suggests that, and `start` never gets them', async () => {
    vi.stubEnv('PGPASSWORD', 'secret');
    onTestFinished(() => void vi.unstubAllEnvs());
    const command = node('process.exit(process.env.PGPASSWORD === undefined ? 4 : 0)')['b:2'].rewind;
    await expect(run(applyPlan, rewind, { 'b:2': { rewind: command } })).rejects.toThrow(/exit code 4.*add `inherit: \[.*PGPASSWORD/);
    const hosts = { 'b:2': { rewind: command, start: command, inherit: ['PGPASSWORD'] } };
    const start = step('start', {}, (context) => context.runHostCommand('b:2', 'start'));
    await expect(run(applyPlan, [...rewind, start], parseHostCommands({ recover: 1, hosts }, 'hosts.yaml'))).rejects.toThrow(
      /`start` of b:2 failed \(exit code 4\).*same command again$/,
    );
  });

  it('runs again after it has failed, and its arguments appear nowhere', async () => {
    await expect(run(applyPlan, rewind, node('process.exit(3)', 'secret'))).rejects.toThrow('failed (exit code 3)');
    await expect(run(applyPlan, rewind, { 'b:2': { rewind: ['no-such-program'] } })).rejects.toThrow('failed (ENOENT)');
    await expect(run(applyPlan, rewind, node('process.exit(1)'))).rejects.toSatisfy(isFailedCommand);
    await run(applyPlan, rewind, node(''));
    expect(readFileSync(join(root, '1/journal.jsonl'), 'utf8')).not.toContain('secret');
  });

  it.for([
    [{ 'b:2': { stop: 'ssh -p secret' } }, '`hosts.b:2.stop` must be a list'],
    [{ 'b:2': { inherit: ['PGPASSWORD=secret'] } }, 'may name only the login variables'],
    [{ 'b:2': { halt: ['x'] } }, 'halt'],
    [{ 'b:2': { stop: ['{keephost}'] } }, 'may have only these names in braces'],
    [{ 'postgres://u:secret@b:2': {} }, 'must name each server as HOST:PORT'],
  ] as const)('is refused in %j', ([hosts, message]) => {
    const parse = () => parseHostCommands({ recover: 1, hosts }, 'hosts.yaml');
    expect(parse).toThrow(message);
    expect(parse).not.toThrow('secret');
  });
});

describe('the journal', () => {
  it('cut at any byte, has the records before the cut and takes new ones', () => {
    const path = join(root, '1/journal.jsonl');
    const start = readFileSync(path);
    fc.assert(
      fc.property(fc.array(fc.string({ unit: 'binary' }), { minLength: 1, maxLength: 3 }), fc.nat(), (values, cut) => {
        writeFileSync(path, start);
        const journal = new Journal(path);
        for (const value of values) journal.append({ type: 'fact', key: 'k', value });
        const whole = readFileSync(path);
        const torn = whole.subarray(0, start.length + (cut % (whole.length - start.length)));
        writeFileSync(path, torn);
        new Journal(path).append({ type: 'finished' });
        const kept = journal.records.slice(0, torn.filter((byte) => byte === 10).length);
        expect(new Journal(path).records).toEqual([...kept, expect.objectContaining({ type: 'finished' })]);
      }),
      { seed: 1, numRuns: 25 },
    );
  });

  it.for([
    ['garbage\n', 'line 1, is no record'],
    ['null\n', 'line 1, is no record'],
    ['{"at":"","type":"plan","version":2}\n', 'has version 2, not 1'],
  ])('refuses %j', ([text, message]) => {
    writeFileSync(join(root, '1/journal.jsonl'), text as string);
    expect(() => recoveriesIn(root)).toThrow(message);
  });
});

it('different names from a server give different, harmless file names', () => {
  fc.assert(
    fc.property(fc.uniqueArray(fc.string({ unit: fc.constantFrom(...'aA1:+./_~') })), (names) => {
      const files = names.map((name) => fileNameOf(name).toLowerCase());
      expect(new Set(files).size).toBe(names.length);
      for (const file of files) expect(file).toMatch(/^[^./][^/:]*$/);
    }),
    { seed: 1 },
  );
});
