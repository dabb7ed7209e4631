/** Runs a project's own `tsc`, or takes its output from the cache. */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, parse } from 'node:path';
import { LightconeError } from '../../../../base/core/index.ts';
import { attempt } from '../../../../base/node/attempt.ts';
import type { Input } from '../cache/inputs.ts';
import { CachedResult, isCacheOn, readLog } from '../cache/results.ts';
import { stopRun } from '../process/life.ts';

const COMPILER_LIMIT_MS = 300_000;
const READ_LOG = `../cache/log-child${import.meta.url?.endsWith('.ts') ? '.ts' : '.js'}`;

export interface Compiler {
  readonly script: string;
  readonly version: string;
}

/** By the path of a source. */
export type Outputs = ReadonlyMap<string, { readonly text: string; readonly output: string }>;

/** Null if the project of this tsconfig.json has none. */
export function compilerOf(config: string): Compiler | null {
  try {
    const manifest = createRequire(config).resolve('typescript/package.json');
    const { bin, version } = JSON.parse(readFileSync(manifest, 'utf8')) as { bin: { tsc: string }; version: string };
    return { script: join(dirname(manifest), bin.tsc), version };
  } catch {
    return null;
  }
}

function argumentsOf(config: string, { script, version }: Compiler, folder: string): readonly string[] {
  const off = ['noEmit', 'noEmitOnError', 'emitDeclarationOnly', 'declaration', 'declarationMap', 'composite', 'incremental', 'sourceMap'];
  const [major = 0, minor = 0] = version.split('.').map(Number);
  return [
    ...[script, '-p', config, '--outDir', folder, '--rootDir', parse(config).root, '--tsBuildInfoFile', 'null', '--declarationDir', 'null'],
    ...off.flatMap((option) => [`--${option}`, 'false']),
    ...['--inlineSourceMap', 'true', '--inlineSources', 'false'],
    ...(major * 100 + minor >= 506 ? ['--noCheck'] : ['--skipLibCheck']),
  ];
}

function readOutputs(config: string, folder: string): Outputs {
  const outputs = new Map([[config, { text: readFileSync(config, 'utf8'), output: '' }]]);
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((one) => /\.[cm]?js$/.test(one))) {
    const path = ['ts', 'tsx'].map((extension) => join(parse(config).root, name.replace(/js$/, extension))).find((one) => existsSync(one));
    if (path !== undefined) outputs.set(path, { text: readFileSync(path, 'utf8'), output: readFileSync(join(folder, name), 'utf8') });
  }
  return outputs;
}

/** `inputs` is null if they are unknown, or if the compiler has not finished its work. */
function runCompiler(config: string, compiler: Compiler): { readonly value: Outputs; readonly inputs: readonly Input[] | null } {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-tsc-'));
  const logFile = join(folder, 'read.log');
  const preload = isCacheOn() ? ['--no-warnings', '--import', new URL(READ_LOG, import.meta.url).href] : [];
  try {
    const { status, signal, error, stdout } = spawnSync(process.execPath, [...preload, ...argumentsOf(config, compiler, folder)], {
      stdio: ['ignore', 'pipe', 'ignore'],
      env: { ...process.env, LIGHTCONE_READ_LOG: logFile },
      timeout: COMPILER_LIMIT_MS,
      maxBuffer: 2 ** 30,
    });
    // A signal to the command's process group reaches the compiler too. Its missing output must not pass for a mistake of the project.
    if (error === undefined && ['SIGINT', 'SIGTERM', 'SIGHUP'].includes(signal ?? ''))
      throw stopRun(new LightconeError('LC_INTERRUPTED', 'interrupted while TypeScript was being compiled'));
    // It exits with 2 after a diagnostic, and has written its output all the same, unless the diagnostic is that it could not.
    const isWhole = (status === 0 || status === 2) && !stdout.includes('TS5033');
    return { value: readOutputs(config, folder), inputs: isWhole ? inputsIn(logFile) : null };
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function inputsIn(logFile: string): readonly Input[] | null {
  return attempt(() => JSON.parse(readFileSync(logFile, 'utf8')) as readonly Input[]) ?? null;
}

/** Compiles the whole project of this tsconfig.json. Type errors do not stop it, and nothing is written into the project. */
export function compileProject(config: string, compiler: Compiler): Outputs {
  const cached = new CachedResult<Outputs>('typescript', () => [config, compiler]);
  const known = cached.load();
  if (known !== undefined) return known.value;
  const { value, inputs } = runCompiler(config, compiler);
  if (inputs === null) readLog()?.noteUnknownReads('the compiler');
  else {
    readLog()?.adopt(inputs);
    cached.store({ value, inputs });
  }
  return value;
}
