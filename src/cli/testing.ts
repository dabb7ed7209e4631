/** For tests: an `Io` that records what a verb prints, the example of a service of one's own, and the solver for `planner`. */
import { type ChildProcess, spawn } from 'node:child_process';
import { copyFileSync, readdirSync, readFileSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LightconeError } from '../base/core/index.ts';
import type { RealFinding } from '../services/real-runner/index.ts';
import { run } from './shell/main.ts';
import type { Io } from './shell/verb.ts';

export { DEFAULT_LIMIT_MS as CHECK_LIMIT_MS } from './check/program/options.ts';
export { exampleOperations, operationsSource } from './init/definition-template.ts';
export { programFiles } from './init/templates.ts';
export { testFileFor } from './init/test-template.ts';
export { COVERAGE_LIMIT_MS } from './simulate/program-options.ts';
export { searchProtocol } from './simulate/protocol-threads.ts';
export { protocolNamed, protocolNames } from './simulate/protocols.ts';

export interface RecordingIo extends Io {
  outText(): string;
  errText(): string;
  readonly progressLines: readonly string[];
  /** As Ctrl-C: the next `breathe` throws. */
  interrupt(): void;
}

export function recordingIo(environment: Io['environment'] = {}): RecordingIo {
  const out: string[] = [];
  const err: string[] = [];
  const progressLines: string[] = [];
  const controller = new AbortController();
  return {
    out: (text) => void out.push(text),
    err: (text) => void err.push(text),
    progress: (text) => void progressLines.push(text),
    signal: controller.signal,
    interruption: controller.signal,
    breathe(sofar) {
      if (controller.signal.aborted) throw new LightconeError('LC_INTERRUPTED', `interrupted: ${sofar()}`);
    },
    nowMs: () => performance.now(),
    environment,
    width: 110,
    reportWidth: Number.POSITIVE_INFINITY,
    outText: () => out.map((text) => `${text}\n`).join(''),
    errText: () => err.map((text) => `${text}\n`).join(''),
    progressLines,
    interrupt: () => controller.abort(),
  };
}

/** Runs a command line in this process. */
export async function runInProcess(line: string): Promise<{ code: number; out: string; err: string }> {
  const io = recordingIo();
  const code = await run(line.split(' '), io);
  return { code, out: io.outText(), err: io.errText() };
}

/** The command that a run says repeats it, as a line for `runInProcess`. */
export const rerunOf = (out: string): string => /(?:again|Check your fix): npx lightcone (.*)/i.exec(out)?.[1] ?? 'none';

/** Copies `my-system.ts` and its service into a folder. */
export function writeExampleSystem(folder: string): void {
  const example = fileURLToPath(new URL('../../examples/my-service/', import.meta.url));
  for (const name of ['my-system.ts', 'service.mjs']) copyFileSync(join(example, name), join(folder, name));
}

export interface Ended {
  readonly code: number | null;
  readonly out: string;
  readonly err: string;
}

/** The exit code is 130 also where SIGINT itself ended the process. */
export const ended = (child: ChildProcess): Promise<Ended> =>
  new Promise((resolve) => {
    let out = '';
    let err = '';
    child.stdout?.on('data', (chunk) => {
      out += chunk;
    });
    child.stderr?.on('data', (chunk) => {
      err += chunk;
    });
    child.once('close', (code, signal) => resolve({ code: code ?? (signal === 'SIGINT' ? 130 : null), out, err }));
  });

export interface Started {
  readonly child: ChildProcess;
  readonly ended: Promise<Ended>;
  out(): string;
}

/** The command as a process that works in a folder, and who of all it started still lives. */
export function commandIn(folder: string): {
  started(line: string, environment?: NodeJS.ProcessEnv): Started;
  lightcone(line: string): Promise<Ended>;
  /** The processes that name a path in the folder on their command line, as servers and watchdogs do. Linux only. */
  alive(): readonly string[];
  /** The processes that work in the folder, as the runs of a campaign do. Linux only. */
  working(): readonly string[];
} {
  const command = fileURLToPath(new URL('../../bin/lightcone.js', import.meta.url));
  const started = (line: string, environment: NodeJS.ProcessEnv = {}): Started => {
    const env = { ...process.env, ...environment };
    const child = spawn(process.execPath, [command, ...line.split(' ')], { cwd: folder, stdio: ['ignore', 'pipe', 'pipe'], env });
    let [out, err] = ['', ''];
    child.stdout.on('data', (piece) => {
      out += piece;
    });
    child.stderr.on('data', (piece) => {
      err += piece;
    });
    return { child, out: () => out, ended: new Promise((resolve) => child.once('close', (code) => resolve({ code, out, err }))) };
  };
  const processesNamingFolder = (read: (pid: string) => string): string[] =>
    readdirSync('/proc').filter((pid) => {
      try {
        return /^\d+$/.test(pid) && Number(pid) !== process.pid && read(pid).includes(folder);
      } catch {
        return false;
      }
    });
  return {
    started,
    lightcone: (line) => started(line).ended,
    alive: () => processesNamingFolder((pid) => readFileSync(`/proc/${pid}/cmdline`, 'utf8')),
    working: () => processesNamingFolder((pid) => readlinkSync(`/proc/${pid}/cwd`)),
  };
}

/** Loaded on demand, because most tests of commands do not need the page. */
export async function loadFindingsPage() {
  const { findingsHtml, shownFinding } = await import('./findings/page/findings-page.ts');
  const { reportedFinding } = await import('./check/program/report.ts');
  const shownReal = (finding: RealFinding, rerun: string) =>
    shownFinding(reportedFinding(finding, rerun, { words: [], options: {} }), true);
  return { findingsHtml, shownReal };
}
