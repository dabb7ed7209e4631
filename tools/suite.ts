/** Running a suite of tests and adding up what came of it, for `npm test`, `test:ci`, `test:all` and `.ci/run`. */
import { type SpawnSyncReturns, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { constants, setPriority } from 'node:os';
import { join } from 'node:path';
import { isContinuous } from './continuous.ts';
import { root } from './modules.ts';

const programs = {
  build: 'tools/build.ts',
  run: 'tools/run.js',
  tsc: 'node_modules/typescript/bin/tsc',
  biome: 'node_modules/@biomejs/biome/bin/biome',
  vitest: 'node_modules/vitest/vitest.mjs',
} as const;
const results = join(root, '.lightcone', 'results');
/** Tests start hundreds of processes of ours, and each would compile its sources anew. */
const compiled = { NODE_COMPILE_CACHE: join(root, 'node_modules', '.cache', 'compiled') };

/** Runs a development dependency under this very Node.js, or under `node`, with what it prints passed on. */
export function command(
  program: keyof typeof programs,
  args: readonly string[],
  environment: NodeJS.ProcessEnv = {},
  node = process.execPath,
): SpawnSyncReturns<Buffer> {
  return spawnSync(node, [join(root, programs[program]), ...args], {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
    env: { ...process.env, ...compiled, ...environment },
  });
}

export type Level = 'test' | 'ci' | 'all';

export interface Step {
  readonly name: string;
  readonly seconds: number;
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
  /** What a failed step printed, unless it was shown at once. */
  readonly output: string;
}

/**
 * Runs development dependencies one after the other, and keeps the output of those that fail. With the priority `idle` they use
 * the time in which the tests wait for servers.
 */
export async function check(
  name: string,
  commands: readonly (readonly [keyof typeof programs, ...string[]])[],
  priority: 'normal' | 'idle' = 'normal',
): Promise<Step> {
  const startMs = performance.now();
  let [output, failed] = ['', 0];
  for (const [program, ...args] of commands) {
    const child = spawn(process.execPath, [join(root, programs[program]), ...args], {
      cwd: root,
      stdio: ['ignore', 'pipe', 'pipe'],
      // TypeScript is a Go program, which is quicker if it collects garbage less often.
      env: { GOGC: '300', ...process.env },
    });
    if (priority === 'idle' && child.pid !== undefined) setPriority(child.pid, constants.priority.PRIORITY_LOW);
    let printed = '';
    for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text: string) => (printed += text));
    const [status] = await once(child, 'close');
    if (status === 0) continue;
    failed = 1;
    output += `\n== ${program} ${args.join(' ')}\n${printed}`;
  }
  return { name, seconds: (performance.now() - startMs) / 1000, passed: 1 - failed, failed, skipped: 0, output };
}

/** In CI a level that hangs is ended, so that the summary is still printed. A slow machine must stay well below these limits. */
const limitMinutes = { test: 20, ci: 72, all: 240 } as const;
const configs = { test: 'vitest.config.ts', ci: 'vitest.ci.config.ts', all: 'vitest.campaign.config.ts' } as const;

/** Vitest's own counts, which its reporter wrote; a run that died without them is one failure. */
export async function runSuite(level: Level, args: readonly string[], environment: NodeJS.ProcessEnv = {}): Promise<Step> {
  const file = join(results, `${level}-vitest`);
  const progress = join(results, `${level}-progress`);
  for (const old of [file, progress]) rmSync(old, { force: true });
  const startMs = performance.now();
  const child = spawn(process.execPath, [join(root, programs.vitest), 'run', '--config', configs[level], ...args], {
    cwd: root,
    stdio: ['ignore', 'inherit', 'inherit'],
    env: { ...process.env, ...compiled, ...environment, LIGHTCONE_LEVEL: level, LIGHTCONE_SUITE: level },
    ...(isContinuous(process.env) ? { timeout: limitMinutes[level] * 60_000 } : {}),
  });
  const [status] = await once(child, 'exit');
  const seconds = (performance.now() - startMs) / 1000;
  const reached = existsSync(progress) ? readFileSync(progress, 'utf8') : '';
  const output = child.killed ? `vitest did not end within ${limitMinutes[level]} minutes\n${reached}` : '';
  const [passed = 0, failed = 0, skipped = 0] = existsSync(file) ? readFileSync(file, 'utf8').split(' ').map(Number) : [0, 1, 0];
  return { name: 'vitest', seconds, passed, failed: Math.max(failed, status === 0 ? 0 : 1), skipped, output };
}

/** Prints the summary, writes the sums for `.ci/run` and sets the exit code. */
export function close(level: Level, steps: readonly Step[]): void {
  const sum = (of: 'passed' | 'failed' | 'skipped'): number => steps.reduce((total, step) => total + step[of], 0);
  for (const { output } of steps) if (output !== '') console.log(output);
  console.log(`\n== summary`);
  const width = Math.max(10, ...steps.map(({ name }) => name.length));
  for (const step of steps) {
    const state = step.failed > 0 ? 'FAILED' : 'ok';
    console.log(`  ${step.name.padEnd(width)} ${state.padEnd(7)} ${step.seconds.toFixed(1).padStart(7)} s`);
  }
  mkdirSync(results, { recursive: true });
  writeFileSync(join(results, level), `${sum('passed')} ${sum('failed')}\n`);
  const skipped = sum('skipped') === 0 ? '' : `, ${sum('skipped')} skipped`;
  console.log(`${level}: ${sum('passed')} passed, ${sum('failed')} failed${skipped}`);
  process.exitCode = sum('failed') === 0 ? 0 : 1;
}
