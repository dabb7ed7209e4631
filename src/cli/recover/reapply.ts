/** `lightcone recover reapply FOLDER` puts the saved transactions back that fit the winner as it is now. */
import { resolve } from 'node:path';
import { exitCodes } from '../../base/core/index.ts';
import {
  Filter,
  lockFolder,
  printable,
  type RecoveryFolder,
  type RecoveryPlan,
  refusal,
  type SavedWrites,
  savedRecoveryActions,
  savedRecoveryIn,
  siblingsOf,
} from '../../production/recover/index.ts';
import { shellWord } from '../../verdicts/report/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { type Section, sectionsAsText } from '../shell/sections.ts';
import type { Io } from '../shell/verb.ts';
import { ADDRESSES, clusterOptions, withoutPassword } from './cluster-options.ts';
import { PlaceTotals } from './reapply-places.ts';
import { ReapplyTotals } from './reapply-totals.ts';

async function verifiedSaves({ journal, files }: RecoveryFolder, progress: (text: string) => void): Promise<readonly SavedWrites[]> {
  const records = journal.kept.filter((record) => record.type === 'saved');
  if (records.length === 0) throw refusal(`${files.folder} has no saved writes yet: finish the recovery first`);
  if (journal.isWithdrawn)
    throw refusal(`the recovery in ${files.folder} was undone, so both sides still have their writes: recover first`);
  for (const { saved, digests } of records) {
    if (saved.transactions === undefined)
      throw refusal(`${files.folder} was saved by an earlier release, which did not record whole transactions: review its files by hand`);
    // These two are there to be edited and run by hand.
    const read = Object.entries(digests).filter(([path]) => !/reapply\.(sql|resp)$/.test(path));
    const changed = await files.firstChanged(Object.fromEntries(read), (path) => progress(`verifying ${path}`));
    if (changed !== null) throw refusal(`${changed} is missing or has changed since it was saved, so nothing is reapplied: put it back`);
  }
  return records.map(({ saved }) => saved);
}

const OLD_POSITIONS =
  'The writes came back with their old ids and times. Set back every consumer that reads on from a position, such as a projection of events.';

function printReport(totals: ReapplyTotals, places: PlaceTotals, gaps: readonly string[], report: string, args: Arguments, io: Io): void {
  const isDryRun = !args.has('apply');
  const sections: readonly Section[] = [
    places.section(isDryRun),
    { title: 'Not put back', lines: totals.examples },
    { title: 'Only in the full copy', lines: gaps.map((gap) => printable(`${gap}.`)) },
    { title: 'What to do next', lines: isDryRun || totals.transactions.applied === 0 ? [] : [OLD_POSITIONS] },
  ];
  const lines = totals.headline(isDryRun, gaps.length).split('\n');
  const { applied } = totals.transactions;
  const command = `npx lightcone recover ${args.words.map(withoutPassword).map(shellWord).join(' ')} --apply`;
  const filled = sections.filter(({ table, lines }) => (table?.rows ?? lines)?.length !== 0);
  const text = lines.map((line, i) => sectionsAsText(line, i === lines.length - 1 ? filled : [], io.width)).join('\n');
  io.out(`${text}\n\nEvery group: ${report}${isDryRun && applied > 0 ? `\n\nTo apply:\n  ${command}` : ''}`);
}

export async function reapply(args: Arguments, io: Io): Promise<number> {
  const [, path, given, extra] = args.positionals;
  if (path === undefined || extra !== undefined)
    throw usageError('write `recover reapply FOLDER`, and after it the address of the primary if that has changed');
  const filter = new Filter(args.texts('only'), args.texts('except'), args.has('partial'));
  const folder = savedRecoveryIn(path);
  const { system, keep } = folder.journal.plan as RecoveryPlan;
  const action = savedRecoveryActions[system]?.reapply;
  if (action === undefined) throw refusal(`the writes of ${system} cannot be reapplied: review them in ${folder.files.path('saved')}`);
  if (args.has('acknowledged') && system !== 'redis') throw usageError('--acknowledged is only for a recovery of Redis: leave it out');
  const progress = (text: string): void => {
    io.breathe(() => 'each transaction was put back whole or not at all, and the same command goes on');
    io.progress(printable(text));
  };
  const isFinal = folder.journal.records.some((record) => record.type === 'begin' && record.undo === 'irreversible');
  if (args.has('apply') && !isFinal) throw refusal(`the recovery in ${folder.files.folder} can still be undone: finish it first`);
  if (resolve(path) !== folder.files.folder)
    for (const other of siblingsOf(folder)) io.err(`This takes the last recovery, ${folder.files.folder}. To reapply ${other}, name it.`);
  const saves = await verifiedSaves(folder, progress);
  const address = given ?? folder.journal.recall<{ readonly [node: string]: string }>(ADDRESSES)?.[keep];
  if (address === undefined) throw usageError(`the folder does not have the address of ${keep}: write it after the folder`);
  const [totals, places, isDryRun] = [new ReapplyTotals(), new PlaceTotals(system === 'redis'), !args.has('apply')];
  const report = isDryRun ? 'reapply-dry-run.jsonl' : 'reapply.jsonl';
  const lock = await lockFolder(folder.files.folder);
  const writing = folder.files.write(report, (file) =>
    action({
      folder,
      saves,
      address,
      options: clusterOptions(args, io),
      isDryRun,
      filter,
      progress,
      report(outcome) {
        totals.add(outcome);
        places.add(outcome);
        file.write(`${JSON.stringify(outcome)}\n`);
      },
    }),
  );
  await writing.finally(() => lock.release());
  const gaps = saves.flatMap((saved) => saved.gaps);
  const { transactions, notPutBack, partial } = totals;
  const byPlace = places.all.map(({ place, counts, leftOutBy }) => ({ place, ...counts, leftOutBy: [...leftOutBy] }));
  const result = { isDryRun, transactions, notPutBack, partial, places: byPlace, gaps, report: folder.files.path(report) };
  if (args.has('json')) io.out(JSON.stringify(result, null, 2));
  else printReport(totals, places, gaps, folder.files.path(report), args, io);
  return totals.transactions.busy === 0 ? exitCodes.pass : exitCodes.unknown;
}
