/** `lightcone recover open FOLDER` serves a saved copy read-only on a loopback port, until Ctrl-C. */
import { once } from 'node:events';
import { exitCodes, LightconeError } from '../../base/core/index.ts';
import { printable, type RecoveryPlan, refusal, savedRecoveryActions, savedRecoveryIn } from '../../production/recover/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import type { Io } from '../shell/verb.ts';

export async function openCopy(args: Arguments, io: Io): Promise<number> {
  const [, path, node, extra] = args.positionals;
  if (path === undefined || extra !== undefined)
    throw usageError('write `recover open FOLDER`, and after it the HOST:PORT of a losing server if there are several');
  const folder = savedRecoveryIn(path);
  const copies = folder.journal.kept.filter((record) => record.type === 'copied');
  const nodes = [...new Set(copies.map(({ copy }) => copy.node))];
  if (nodes.length === 0)
    throw refusal(
      `${folder.files.folder} has no verified copy: the recovery has not got that far, had --have-copy, or is of an earlier release`,
    );
  // The first copy of a server is the one with its writes since the fork.
  const record = copies.find(({ copy }) => copy.node === (node ?? (nodes.length === 1 ? nodes[0] : null)));
  if (record === undefined) throw usageError(`name the server whose copy is to be opened, after the folder: ${nodes.join(' or ')}`);
  const progress = (text: string): void => {
    io.breathe(() => 'the copy is unchanged');
    io.progress(printable(text));
  };
  const changed = await folder.files.firstChanged(record.digests, (file) => progress(`verifying ${file}`));
  if (changed !== null) throw refusal(`${changed} is missing or has changed since it was saved: put it back`);
  const { system } = folder.journal.plan as RecoveryPlan;
  const open = savedRecoveryActions[system]?.openCopy;
  if (open === undefined) throw refusal(`a copy of ${system} cannot be opened`);
  const opened = await open({ folder, copy: record.copy, port: args.integer('port'), environment: io.environment, progress });
  try {
    io.out(
      [`The copy of ${record.copy.node} is open, read-only. Ctrl-C closes it.`, ...opened.lines.map((line) => `  ${line}`)].join('\n'),
    );
    const interrupted = io.interruption.aborted ? null : once(io.interruption, 'abort').then(() => null);
    const failure = await Promise.race([interrupted, opened.ended]);
    // Ctrl-C in a terminal also reaches the server.
    if (failure !== null && !io.signal.aborted) throw new LightconeError('LC_ENVIRONMENT', failure);
    return exitCodes.pass;
  } finally {
    await opened.close();
  }
}
