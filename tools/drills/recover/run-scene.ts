/** Runs `lightcone recover` on a scene: undisturbed, killed at every step, or with a disk that is full while it saves. */
import { spawn, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { commandIn, type Ended, ended } from '../../../src/cli/testing.ts';
import { Stage } from '../table/stage.ts';
import type { RecoveryDrill, Scene } from './scene.ts';

export const disturbances = ['undisturbed', 'killed', 'full-disk'] as const;
export type Disturbance = (typeof disturbances)[number];

const COMMAND = fileURLToPath(new URL('../../../bin/lightcone.js', import.meta.url));
const DISK_KB = 64;
const ROOMY = 'size=1g';
/** A step is killed this long after it has announced itself, in turn. */
const KILL_DELAYS_MS = [0, 40, 150];

const preloading = (file: string): readonly string[] => ['env', `NODE_OPTIONS=--import=${new URL(file, import.meta.url).href}`];

export interface Outcome {
  readonly failures: readonly string[];
  readonly acknowledged: number;
  /** From the start of the first command to the proof of the fence. */
  readonly fencedAfterMs: number | null;
  readonly remark: string;
  readonly output: string;
}

class Runs {
  output = '';
  fencedAfterMs: number | null = null;
  readonly #stage: Stage;
  readonly #args: readonly string[];

  constructor(stage: Stage, { addresses, keep, hosts }: Scene, command: string) {
    this.#stage = stage;
    const file = stage.write('hosts.json', JSON.stringify({ recover: 1, hosts }));
    this.#args = [
      command,
      'recover',
      ...addresses,
      '--apply',
      '--keep',
      keep,
      '--hosts',
      file,
      '--folder',
      'disk/recovery',
      '--wait',
      '90s',
    ];
  }

  /** `wrapper` runs the command. `killAfterMs` is asked with all that is printed so far; null: not yet. */
  async run(wrapper: readonly string[] = [], killAfterMs: (out: string) => number | null = () => null): Promise<Ended> {
    const [program = '', ...args] = [...wrapper, process.execPath, ...this.#args];
    const child = spawn(program, args, { cwd: this.#stage.folder, stdio: ['ignore', 'pipe', 'pipe'] });
    const startMs = performance.now();
    let [out, isDoomed] = ['', false];
    child.stdout.on('data', (piece) => {
      out += piece;
      if (this.output === '' && out.includes('Fenced:')) this.fencedAfterMs ??= performance.now() - startMs;
      const delayMs = isDoomed ? null : killAfterMs(out);
      if (delayMs !== null) setTimeout(() => child.kill('SIGKILL'), delayMs);
      isDoomed ||= delayMs !== null;
    });
    const result = await ended(child);
    this.output += `${result.out}${result.err}[ended with ${result.code ?? 'SIGKILL'}]\n`;
    return result;
  }
}

/** Each step is killed twice: soon after it has begun, if it lasts that long, and at its very end. */
async function killedAtEachStep(runs: Runs, stage: Stage, failures: string[]): Promise<readonly [Ended, string]> {
  const atEnds = stage.write('killed-steps', '');
  const begun = new Set<string>();
  for (let kills = 0; ; kills++) {
    const result = await runs.run(preloading('kill-before-done.js'), (out) => {
      const step = [...out.matchAll(/^(\d+)\/\d+ /gm)].find(([, number = '']) => !begun.has(number));
      if (step === undefined) return null;
      begun.add(step[1] as string);
      return KILL_DELAYS_MS[begun.size % KILL_DELAYS_MS.length] as number;
    });
    if (result.code === null) continue;
    const steps = readFileSync(atEnds, 'utf8').split('\n').length - 1;
    if (!result.out.includes(`${steps}/${steps} `)) failures.push(`only ${steps} steps were killed`);
    return [result, `killed ${kills} times in ${steps} steps`];
  }
}

/** A small file system needs root. Without it, a limit on the size of files makes the same writes fail. */
async function withFullDisk(runs: Runs, stage: Stage, failures: string[]): Promise<readonly [Ended, string]> {
  const disk = stage.path('disk');
  const isMounted = spawnSync('mount', ['-t', 'tmpfs', '-o', ROOMY, 'tmpfs', disk]).status === 0;
  if (isMounted) stage.atEnd(() => spawnSync('umount', ['--lazy', disk]));
  const first = await runs.run(
    isMounted ? [...preloading('shrink-disk.js'), `DISK_KB=${DISK_KB}`] : ['prlimit', `--fsize=${DISK_KB * 1024}`],
  );
  if (first.code !== 5 || !first.err.includes('LC_DISK_FULL')) failures.push(`a full disk gave the exit code ${first.code}`);
  if (isMounted) spawnSync('mount', ['-o', `remount,${ROOMY}`, disk]);
  return [await runs.run(), isMounted ? 'on a full file system' : 'with a limit on the size of files'];
}

const readableByOthers = (folder: string): readonly string[] =>
  readdirSync(folder, { withFileTypes: true }).flatMap(({ name }) => {
    const path = join(folder, name);
    if ((statSync(path).mode & 0o077) !== 0 && name !== 'full-copy') return [path];
    return statSync(path).isDirectory() && name !== 'full-copy' ? readableByOthers(path) : [];
  });

export async function runScene(drill: RecoveryDrill, disturbance: Disturbance, signal: AbortSignal, command = COMMAND): Promise<Outcome> {
  const stage = new Stage(signal);
  try {
    mkdirSync(stage.path('disk'));
    const scene = await drill.build(stage);
    const runs = new Runs(stage, scene, command);
    const failures: string[] = [];
    let [result, remark]: readonly [Ended | null, string] = [null, ''];
    if (disturbance === 'killed') [result, remark] = await killedAtEachStep(runs, stage, failures);
    else if (disturbance === 'full-disk') [result, remark] = await withFullDisk(runs, stage, failures);
    else result = await runs.run();
    await scene.writers.stop();
    if (result.code !== 0) failures.push(`the command ended with ${result.code}`);
    const folder = stage.path('disk/recovery/1');
    const { acknowledged } = scene.writers;
    const lost = await scene.lost(acknowledged, folder).catch((error: Error) => [`all, because the winner fails with ${error.message}`]);
    if (lost.length > 0) failures.push(`${lost.length} acknowledged writes are lost, such as ${lost.slice(0, 3).join(', ')}`);
    if (result.code === 0) failures.push(...readableByOthers(folder).map((path) => `others may read ${path}`));
    stage.write('watch.json', JSON.stringify({ watch: 1, timeoutMs: 20_000, clusters: { drill: scene.watched } }));
    const watch = await commandIn(stage.folder).lightcone('watch --once --config watch.json');
    if (watch.code !== 0) failures.push(`watch ends with ${watch.code}: ${watch.out}`);
    return { failures, acknowledged: acknowledged.length, fencedAfterMs: runs.fencedAfterMs, remark, output: runs.output };
  } finally {
    await stage.end();
  }
}
