/** Opens a saved run for the lab: a replay file, a trace or history, or the folder of a run on a real system. */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { LightconeError } from '../../base/core/index.ts';
import { checkHistory, readHistory } from '../../clusters/suites/index.ts';
import type { Verdict } from '../../verdicts/checkers/index.ts';
import type { CheckedRun } from '../../verdicts/report/index.ts';
import { usageError } from '../shell/arguments.ts';
import type { Io } from '../shell/verb.ts';
import { repeatReplay } from './repeated-run.ts';
import { savedChecks } from './saved-checks.ts';

export interface OpenedRun extends CheckedRun {
  readonly verdict: Verdict;
  readonly notes: readonly string[];
}

const MOST_BYTES = 256_000_000;
const HEAD_BYTES = 1 << 16;

function refuse(path: string, why: string): never {
  throw new LightconeError('LC_FILE', `${path} ${why}`, { path });
}

function checkFile(path: string): void {
  if (!existsSync(path)) refuse(path, 'cannot be read: there is no such file');
  const facts = statSync(path);
  if (!facts.isFile()) refuse(path, 'is not a regular file');
  if (facts.size > MOST_BYTES)
    refuse(path, `has ${facts.size} bytes, and the lab opens at most ${MOST_BYTES}: use \`check --history\` with --html`);
}

/** A trace has a header in its first line. It may mention a replay later on. */
async function isReplay(path: string): Promise<boolean> {
  const file = await open(path).catch(({ code }: NodeJS.ErrnoException) => refuse(path, `cannot be read: ${code}`));
  try {
    const { buffer, bytesRead } = await file.read(Buffer.alloc(HEAD_BYTES));
    const head = buffer.toString('latin1', 0, bytesRead).replaceAll('\0', '');
    return /"replay"\s*:/.test(head) && !/^[^\n]*"trace"\s*:/.test(head);
  } finally {
    await file.close();
  }
}

async function openHistory(path: string, io: Io): Promise<OpenedRun> {
  const { view, checks, verdict } = await checkHistory({
    path,
    keepMessages: true,
    nowMs: () => io.nowMs(),
    stopped: () => io.signal.aborted,
    progress: ({ stage }) => io.progress(stage === 'read' ? `reading ${path}` : `checking ${path}`),
  });
  return { view, checks, verdict, notes: [] };
}

/** The run's own report decides, because its scenario chose the checks. */
async function openFolder(folder: string, io: Io): Promise<OpenedRun> {
  const [trace, report] = [join(folder, 'trace.jsonl'), join(folder, 'report.json')];
  if (!existsSync(trace)) refuse(folder, 'has no trace.jsonl: name the folder of one run, such as .lightcone/runs/ID');
  checkFile(trace);
  if (!existsSync(report)) return openHistory(trace, io);
  checkFile(report);
  const saved = savedChecks(readFileSync(report, 'utf8'), report);
  const { view } = await readHistory({ path: trace, keepMessages: true });
  return { view, ...saved, notes: [] };
}

export async function openSavedRun(path: string, module: string | undefined, io: Io): Promise<OpenedRun> {
  const isFolder = existsSync(path) && statSync(path).isDirectory();
  if (!isFolder) checkFile(path);
  if (!isFolder && (await isReplay(path))) return repeatReplay(path, module);
  if (module !== undefined)
    throw usageError(`--module is for a file of \`simulate --save\`, not for ${path}: leave it out`, { option: 'module' });
  return isFolder ? openFolder(path, io) : openHistory(path, io);
}
