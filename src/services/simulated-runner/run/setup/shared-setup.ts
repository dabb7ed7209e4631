/** Hands the result of a setup to other threads and to later commands, which then need not run it again. They would arrive at the same bytes. */
import type { CheckedService, DatabaseName } from '../../../definition/index.ts';
import type { Snapshot } from '../../databases/engine.ts';
import type { RealEngine } from '../../databases/lockstep/engine.ts';
import type { FileTree } from '../../databases/lockstep/folders.ts';
import { CachedResult, readLog } from '../../runtime/cache/results.ts';
import { type PendingSetup, pendingSetupOf, type SetupResult } from '../backends.ts';
import { keyOfProgram } from './cache-key.ts';

/** Plain data, for a structured clone. */
export interface SharedSetup extends Omit<SetupResult, 'snapshots'> {
  readonly databases: ReadonlyMap<DatabaseName, FileTree>;
}

type Program = Pick<CheckedService, 'setupSteps'>;

/** Undefined if each thread has to run the setup: a function may set variables of the definition, and a stand-in has no files. */
export function shareSetup(program: Program): SharedSetup | undefined {
  const { result, setup } = pendingSetupOf(program) ?? {};
  if (!result || result instanceof Error || setup?.steps.some(({ kind }) => kind === 'function')) return undefined;
  const databases = new Map([...result.snapshots].flatMap(([name, { files }]) => (files === undefined ? [] : [[name, files] as const])));
  return databases.size < result.snapshots.size ? undefined : { databases, files: result.files, lines: result.lines };
}

/** A structured clone turns a Buffer into a Uint8Array. */
const asBuffer = ({ buffer, byteOffset, length }: Uint8Array): Buffer => Buffer.from(buffer, byteOffset, length);

function withBuffers(tree: FileTree): FileTree {
  const convert = (entry: FileTree | Uint8Array | string): FileTree | Buffer | string =>
    typeof entry === 'string' ? entry : entry instanceof Uint8Array ? asBuffer(entry) : withBuffers(entry);
  return new Map([...tree].map(([name, entry]) => [name, convert(entry)]));
}

/** In another thread, before the first turn of the same program. */
export function adoptSetup(program: Program, { databases, files, lines }: SharedSetup): void {
  const pending = pendingSetupOf(program);
  if (pending === undefined) return;
  const snapshots = new Map<DatabaseName, Snapshot>();
  for (const [name, cloned] of databases) {
    const [{ server }, tree] = [pending.engines.get(name) as RealEngine, withBuffers(cloned)];
    snapshots.set(
      name,
      Object.assign(() => server.reset(tree), { files: tree }),
    );
  }
  pending.result = { snapshots, files, lines };
}

/** A snapshot refers to the files of the empty database that the setup has left unchanged. */
const pathsIn = (tree: FileTree): readonly string[] =>
  [...tree.values()].flatMap((entry) => (typeof entry === 'string' ? entry : Buffer.isBuffer(entry) ? [] : pathsIn(entry)));

/** Gives `pending` the result of an earlier command, or that of `run`, which is then kept. */
export function cachedSetup(pending: PendingSetup, run: () => SetupResult): void {
  const log = readLog();
  const { program, engines } = pending;
  const labels = [...engines.values()].map(({ label }) => label);
  const cached = log && new CachedResult<SharedSetup>('setup', () => keyOfProgram(program, program.nodes, labels));
  const known = cached?.load();
  if (known !== undefined) return adoptSetup(program, known.value);
  pending.result = run();
  const value = shareSetup(program);
  if (value === undefined || log === null) return;
  for (const path of [...value.databases.values()].flatMap(pathsIn)) log.note(path, 'content');
  cached?.storeOfRuns(value);
}
