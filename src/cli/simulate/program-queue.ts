/** `lightcone simulate FILE --queue URL` lets workers run the seeds and the serial comparison. */
import { existsSync, realpathSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import { attempt } from '../../base/node/attempt.ts';
import { QueuedSearch, queueAddress } from '../../clusters/suites/index.ts';
import { type JudgedProgram, type SearchedProgram, searchOnWorkers } from '../../services/simulated-runner/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { rerunCommand } from '../shell/rerun.ts';
import type { Io } from '../shell/verb.ts';

export const refuseRollouts = (what: string): Error =>
  usageError(`--queue cannot be used with ${what}, because each machine would build its own previous release: use --shard instead`);

/** The files of the options, and those into which the shell has redirected the output. */
function outputsOf(args: Arguments): readonly string[] {
  const named = ['save', 'html', 'junit'].flatMap((option) => args.text(option) ?? []).map((path) => resolve(path));
  const redirected = ['/dev/stdout', '/dev/stderr'].flatMap((path) => {
    return attempt(() => realpathSync(path)) ?? [];
  });
  return [...named.flatMap((path) => (existsSync(dirname(path)) ? join(realpathSync(dirname(path)), basename(path)) : [])), ...redirected];
}

/** Rejects with LC_ENVIRONMENT if the queue cannot be reached. */
export async function searchAtQueue(
  file: string,
  simulated: SearchedProgram,
  asked: Parameters<typeof searchOnWorkers>[1],
  args: Arguments,
  io: Io,
): Promise<JudgedProgram> {
  if (simulated.rollouts !== undefined) throw refuseRollouts(`the \`upgradeFrom\` of ${file}`);
  const address = queueAddress(args.text('queue') as string, io.environment);
  const onNotice = (text: string): void => (args.has('json') ? io.err : io.out)(text);
  const workers = await QueuedSearch.open({ address, program: file, nowMs: () => io.nowMs(), onNotice });
  try {
    onNotice(`To add a machine: ${rerunCommand(['worker'], { queue: address.shown, 'allow-module': file })}`);
    return await searchOnWorkers(simulated, asked, { workers, file: resolve(file), outputs: outputsOf(args), onNotice });
  } finally {
    await workers.close();
  }
}
