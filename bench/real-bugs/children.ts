/** Runs the simulator, or the stress test, on an installed program, in a process of its own. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { root } from '../../tools/modules.ts';
import type { Bug } from './catalog.ts';
import type { Outcome } from './outcome.ts';

/** What `lightcone simulate --json` prints. */
interface Report {
  readonly verdict: Outcome['verdict'];
  readonly seeds: number;
  readonly reason?: string;
  readonly violation?: { readonly message: string };
  readonly interrupted?: boolean;
}

/** Rejects, and so saves no result, if the process was interrupted or killed. */
function runNode(args: readonly string[], cwd: string, env = {}): Promise<{ stdout: string; stderr: string }> {
  return new Promise((resolve, reject) => {
    const options = { cwd, env: { ...process.env, ...env }, maxBuffer: Number.POSITIVE_INFINITY };
    execFile(process.execPath, args, options, (error, stdout, stderr) => {
      if (error !== null && (typeof error.code !== 'number' || error.code === 130)) reject(error);
      else resolve({ stdout, stderr });
    });
  });
}

function parseReport(stdout: string, stderr: string): Report {
  try {
    const report = JSON.parse(stdout) as Partial<Report>;
    if (report.verdict !== undefined && report.seeds !== undefined) return report as Report;
  } catch {
    // The command failed before it had a verdict.
  }
  return { verdict: 'unknown', seeds: 0, reason: `${stdout}${stderr}`.trim() };
}

/** The built command with its default settings, in one thread. */
export async function simulate(program: string, seeds: number): Promise<Outcome> {
  const temporary = mkdtempSync(join(tmpdir(), 'lightcone-real-bugs-'));
  const cpuFile = join(temporary, 'cpu-seconds');
  try {
    const node = ['--import', import.meta.resolve('./report-cpu-time.ts'), join(root, 'bench', 'built-command.js')];
    const command = ['simulate', program, '--seeds', String(seeds), '--parallel', '1', '--json'];
    const env = { REAL_BUGS_CPU_FILE: cpuFile, LIGHTCONE_ENGINE: 'real' };
    const { stdout, stderr } = await runNode([...node, ...command], dirname(program), env);
    const report = parseReport(stdout, stderr);
    const message = report.violation?.message ?? report.reason ?? '';
    return { verdict: report.verdict, message, count: report.seeds, cpuSeconds: Number(readFileSync(cpuFile, 'utf8')) };
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}

export async function stress(bug: Bug, program: string, cpuSeconds: number): Promise<Outcome> {
  const main = join(import.meta.dirname, 'stress', 'main.ts');
  const { stdout, stderr } = await runNode([main, bug.name, program, String(cpuSeconds)], dirname(program));
  return stdout === '' ? { verdict: 'unknown', message: stderr.trim(), count: 0, cpuSeconds: 0 } : (JSON.parse(stdout) as Outcome);
}
