/** Runs the built `lightcone simulate` or `check` on a program, with its default settings, in one thread and without caches of earlier commands. */
import { execFileSync } from 'node:child_process';
import { dirname, join } from 'node:path';
import { root } from '../../tools/modules.ts';
import { findMongod } from '../../tools/servers.ts';
import { runNode } from './run-node.ts';

export interface Finding {
  readonly name: string;
  readonly kind: string;
  readonly summary: string;
  readonly details: readonly string[];
  readonly cause?: { readonly kind: string; readonly statements: readonly { readonly role: string; readonly text: string }[] } | undefined;
  readonly remedies?: readonly { readonly kind: string; readonly status: string; readonly advice: string }[];
}

/** What `lightcone simulate --json` prints. */
interface Report {
  readonly verdict: 'pass' | 'violation' | 'unknown';
  /** Absent for `check`. */
  readonly seeds?: number;
  readonly reason?: string;
  readonly violation?: { readonly message: string };
  readonly findings?: readonly Finding[];
  readonly review?: readonly Pick<Finding, 'name'>[];
}

export interface Simulation extends Pick<Report, 'verdict'> {
  readonly seeds: number;
  /** The first violation, or why the verdict is unknown. */
  readonly message: string;
  readonly findings: readonly Finding[];
  /** The names of the lines under "To review". */
  readonly review: readonly string[];
  /** With the database servers. */
  readonly cpuSeconds: number;
  /** By `stopsAt`. */
  readonly wasInterrupted: boolean;
}

type Variables = { readonly [name: string]: string };

const SIMULATOR_ENV: Variables = { LIGHTCONE_ENGINE: 'real', LIGHTCONE_CACHE: 'off' };

interface SimulateOptions {
  readonly seeds: number;
  readonly until?: string;
  readonly triesRemedies?: boolean;
  /** False: findings are not shrunk. */
  readonly shrinks?: boolean;
  /** Is given the name of each finding as soon as it is seen. True interrupts the search, which then reports what it has. */
  readonly stopsAt?: (name: string) => boolean;
}

/** The name is the first line. */
export const textOf = ({ name, summary, details }: Finding): string => [name, summary, ...details].join('\n');

export const isCrash = ({ kind }: Finding): boolean => kind === 'crash' || kind === 'stays-down';

export function buildCommand(): void {
  execFileSync(process.execPath, [join(root, 'tools', 'build.ts')], { stdio: 'inherit' });
}

function parseReport(stdout: string, stderr: string): Report {
  try {
    const report = JSON.parse(stdout) as Partial<Report>;
    if (report.verdict !== undefined) return report as Report;
  } catch {
    // The command failed before it had a verdict.
  }
  return { verdict: 'unknown', seeds: 0, reason: `${stdout}${stderr}`.trim() };
}

export function simulate(program: string, { seeds, until, shrinks = true, triesRemedies, stopsAt }: SimulateOptions): Promise<Simulation> {
  const command = ['simulate', program, '--seeds', String(seeds), '--parallel', '1', '--json', ...(until ? ['--until', until] : [])];
  if (triesRemedies === false) command.push('--no-remedies');
  const env = { ...SIMULATOR_ENV, ...(!shrinks && { LIGHTCONE_SHRINK_SECONDS: '0' }) };
  return search(command, dirname(program), env, stopsAt);
}

/** On real processes. */
export const check = (program: string, env: Variables = {}): Promise<Simulation> =>
  search(['check', program, '--json'], dirname(program), env);

export const searchQuickly = (verb: 'simulate' | 'check', program: string): Promise<Simulation> =>
  search([verb, program, '--quick', '--no-remedies', '--parallel', '1', '--json'], dirname(program), verb === 'check' ? {} : SIMULATOR_ENV);

async function search(command: readonly string[], cwd: string, env: Variables, stopsAt?: SimulateOptions['stopsAt']): Promise<Simulation> {
  const interruptsAt = (line: string): boolean => {
    const name = /^found (\S+) /.exec(line)?.[1];
    return name !== undefined && stopsAt?.(name) === true;
  };
  const args = [join(root, 'bench', 'built-command.js'), ...command];
  const servers = { LIGHTCONE_MONGODB: findMongod(process.env) ?? undefined };
  const { stdout, stderr, cpuSeconds, wasInterrupted } = await runNode(args, cwd, { env: { ...servers, ...env }, interruptsAt });
  const report = parseReport(stdout, stderr);
  return {
    verdict: report.verdict,
    seeds: report.seeds ?? 0,
    message: report.violation?.message ?? report.reason ?? '',
    findings: (report.findings ?? []).map(({ name, kind, summary, details, cause, remedies = [] }) => ({
      name,
      kind,
      summary,
      details,
      cause,
      remedies,
    })),
    review: (report.review ?? []).map(({ name }) => name),
    cpuSeconds,
    wasInterrupted,
  };
}
