/** Runs a tool such as git or npm to prepare a benchmark. */
import { spawnSync } from 'node:child_process';
import { delimiter, dirname } from 'node:path';
import { LightconeError } from '../../src/base/core/index.ts';

/** Returns the standard output. npm and its scripts get this Node.js. */
export function runTool(tool: string, args: readonly string[], cwd: string): string {
  const env = { ...process.env, PATH: `${dirname(process.execPath)}${delimiter}${process.env.PATH ?? ''}` };
  const { status, stdout, stderr, error } = spawnSync(tool, args, { cwd, env, encoding: 'utf8', maxBuffer: Number.POSITIVE_INFINITY });
  if (status === 0) return stdout;
  const reason = error?.message ?? (stderr || stdout).trim().slice(-500);
  throw new LightconeError('LC_ENVIRONMENT', `\`${tool} ${args.join(' ')}\` failed in ${cwd}: ${reason}`);
}
