/** Runs Node.js in a process of its own, and collects its output and its CPU time. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { runTool } from './run-tool.ts';

const INTERRUPTED = 130;

interface RunOptions {
  /** Undefined removes a variable. */
  readonly env?: { readonly [name: string]: string | undefined };
  /** Is given each line of stderr. When it returns true, the process gets one SIGINT. */
  readonly interruptsAt?: (line: string) => boolean;
}

interface Output {
  readonly stdout: string;
  readonly stderr: string;
  /** Null after a signal. */
  readonly exitCode: number | null;
  /** By `interruptsAt`. */
  readonly wasInterrupted: boolean;
  /** Of all its processes, such as database servers, even if they end after it. */
  readonly cpuSeconds: number;
}

function execute(file: string, args: readonly string[], cwd: string, options: RunOptions): Promise<Omit<Output, 'cpuSeconds'>> {
  const { env, interruptsAt } = options;
  return new Promise((resolve, reject) => {
    let wasInterrupted = false;
    const settings = { cwd, env: { ...process.env, ...env }, maxBuffer: Number.POSITIVE_INFINITY };
    const child = execFile(file, args, settings, (error, stdout, stderr) => {
      if (error !== null && !wasInterrupted && (typeof error.code !== 'number' || error.code === INTERRUPTED)) reject(error);
      else resolve({ stdout, stderr, exitCode: child.exitCode, wasInterrupted });
    });
    if (interruptsAt === undefined || child.stderr === null) return;
    createInterface({ input: child.stderr }).on('line', (line) => {
      if (!wasInterrupted && interruptsAt(line)) wasInterrupted = child.kill('SIGINT');
    });
  });
}

/** Needs Linux and a C compiler. Rejects, so that no result is saved, if somebody else interrupted or killed the process. */
export async function runNode(args: readonly string[], cwd: string, options: RunOptions = {}): Promise<Output> {
  const temporary = mkdtempSync(join(tmpdir(), 'lightcone-bench-'));
  const [meter, cpuFile] = [join(temporary, 'cpu-meter'), join(temporary, 'cpu-seconds')];
  try {
    runTool('cc', ['-Wall', '-Wextra', '-o', meter, join(import.meta.dirname, 'cpu-meter.c')], temporary);
    const output = await execute(meter, [cpuFile, process.execPath, ...args], cwd, options);
    return { ...output, cpuSeconds: Number(readFileSync(cpuFile, 'utf8')) };
  } finally {
    rmSync(temporary, { recursive: true, force: true });
  }
}
