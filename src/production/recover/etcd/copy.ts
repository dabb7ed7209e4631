/** Takes and verifies the snapshots of etcd. A loser's are taken behind the fence, so that they hold every write. */
import { existsSync } from 'node:fs';
import { earlierFile } from '../earlier-save.ts';
import { fileNameOf } from '../saved-files.ts';
import { refusal } from '../situation.ts';
import type { StepContext } from '../step.ts';
import { areEqualAt } from './hashes.ts';
import { LONG_MS, type Member } from './member.ts';
import { revisionOfSnapshot } from './snapshot-file.ts';

const SNAPSHOT = 'snapshot.db';

const keyOf = ({ node }: Member): string => `copied revision of ${node}`;

/** Whether the latest save of this member came with a verified copy. */
export const isCopied = (context: StepContext, member: Member): boolean =>
  context.hasRecordedCopy(member.node) && context.recall(keyOf(member)) === context.recall(`save of ${member.node}`);

/** Returns 0 for a follower that was not copied, because it has nothing beyond its head. */
export const savedRevisionOf = (context: StepContext, member: Member): number =>
  context.recall<number>(`save of ${member.node}`) ?? context.recall<number>(keyOf(member)) ?? 0;

/** Returns false if the file is whole, but of another revision. */
async function recordCopy(context: StepContext, member: Member, file: string, revision: number): Promise<boolean> {
  const path = context.files.path(file);
  const found = await revisionOfSnapshot(path, () => context.progress(`verifying the snapshot of ${member.node}`));
  if (typeof found === 'string')
    throw refusal(`the snapshot ${path} is damaged (${found}): check the disk, and run the same command again`);
  if (found !== revision) return false;
  context.remember(keyOf(member), revision);
  context.reportCopy({ node: member.node, path: file, files: [file] });
  return true;
}

async function download(context: StepContext, member: Member, file: string): Promise<void> {
  await context.files.write(file, async (writer) => {
    let size = 0;
    for await (const { blob = '' } of member.stream('maintenance/snapshot', {}, LONG_MS)) {
      const piece = Buffer.from(String(blob), 'base64');
      writer.write(piece);
      size += piece.length;
      context.progress(`taking a snapshot of ${member.node}: ${Math.round(size / 2 ** 20)} MB`);
    }
  });
}

/** Copies the winner's history up to `revision`. A whole snapshot from an interrupted run is kept: the compaction may have followed it. */
export async function copyHistory(context: StepContext, winner: Member, revision: number): Promise<void> {
  const file = `saved/${fileNameOf(winner.node)}.history-${revision}.db`;
  const path = context.files.path(file);
  const findProblem = async (): Promise<string | null> => {
    const found = await revisionOfSnapshot(path, () => context.progress(`verifying the snapshot of ${winner.node}`));
    if (typeof found === 'string') return found;
    return found < revision ? `it ends before revision ${revision}` : null;
  };
  if (!existsSync(path) || (await findProblem()) !== null) {
    await download(context, winner, file);
    const problem = await findProblem();
    if (problem !== null) throw refusal(`the snapshot ${path} is unusable (${problem}): check the disk, and run the same command again`);
  }
  context.say(`The history of ${winner.node} is in the verified snapshot ${file}.`);
}

async function takeSnapshot(context: StepContext, member: Member, file: string, revision: number): Promise<string> {
  await download(context, member, file);
  if (!(await recordCopy(context, member, file, revision)))
    throw refusal(`the snapshot of ${member.node} does not hold its revision ${revision}: run the same command again`);
  return file;
}

/** The revision of a follower that may hold other data than its head, or null. A learner gives neither a hash nor a snapshot. */
async function revisionIfDifferent(context: StepContext, follower: Member, head: Member, revision: number): Promise<number | null> {
  const isLearner = context.recall<{ readonly isLearner?: boolean }>(`member ${follower.node}`)?.isLearner === true;
  // This read returns when the follower has applied all that its group has committed.
  if (!isLearner) await follower.call('kv/range', { key: 'AA==' });
  const own = (await follower.header()).revision;
  if (isLearner && own > revision)
    throw refusal(`the learner ${follower.node} has more revisions than ${head.node}: copy its data folder, and add --have-copy`);
  return isLearner || (own === revision && (await areEqualAt(follower, head, 0)) === true) ? null : own;
}

/** Copies the head, which is fenced at `revision`, and each follower that is not proven equal to it. Returns the files. */
export async function copySide(
  context: StepContext,
  [head, ...followers]: readonly [Member, ...Member[]],
  folder: string,
  revision: number,
): Promise<readonly string[]> {
  const files = [await takeSnapshot(context, head, `${folder}/${SNAPSHOT}`, revision)];
  for (const follower of followers) {
    const own = await revisionIfDifferent(context, follower, head, revision);
    if (own === null) continue;
    context.say(`${follower.node} may hold other data than ${head.node}, so it is copied too.`);
    files.push(await takeSnapshot(context, follower, `${folder}/${fileNameOf(follower.node)}.${SNAPSHOT}`, own));
  }
  return files;
}

/** For a member that has stopped: verifies and records the snapshot that an earlier release took, if it holds the saved revision. */
export async function adoptCopy(context: StepContext, member: Member): Promise<void> {
  const file = earlierFile(context.files, member.node, SNAPSHOT) ?? `saved/${fileNameOf(member.node)}.${SNAPSHOT}`;
  await context.verifySaved();
  const exists = (await context.files.digest(file)) !== null;
  if (!exists || !(await recordCopy(context, member, file, Number(context.recall(`save of ${member.node}`)))))
    throw refusal(`${member.node} has stopped, and no snapshot holds its last writes: copy its data folder, and add --have-copy`);
}
