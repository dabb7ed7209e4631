/** Takes and verifies the full copy of a Redis loser. */
import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { earlierFile } from '../earlier-save.ts';
import { makeFolder, onDisk } from '../saved-files.ts';
import { refusal } from '../situation.ts';
import type { StepContext } from '../step.ts';
import { defectOfRdb } from './rdb.ts';
import { fullCopy } from './replication-link.ts';
import { type Point, pointOf } from './saved-point.ts';
import { AS_ADMINISTRATOR, isDenied, Server } from './server.ts';

const COPY = 'dump.rdb';
export const COPY_USE = 'all its data; `lightcone recover open` serves them read-only';

async function recordCopy(context: StepContext, { node }: Server, file: string): Promise<void> {
  const path = context.files.path(file);
  const defect = await defectOfRdb(path, () => context.progress(`verifying the copy of ${node}`), true);
  if (defect !== null) throw refusal(`the copy ${path} is damaged (${defect}): check the disk, and run the same command again`);
  context.reportCopy({ node, path: file, files: [file] });
}

async function download(context: StepContext, loser: Server, file: string): Promise<Point> {
  const received = createHash('sha256');
  let bytes = 0;
  const stalled = new AbortController();
  const progress = (): void => {
    stalled.signal.throwIfAborted();
    context.progress(`copying ${loser.node}: ${Math.round(bytes / 2 ** 20)} MB`);
  };
  const before = pointOf(await loser.info());
  const [id, offset] = await context.files.write(file, async (writer) => {
    const take = (piece: Buffer): void => {
      bytes += piece.length;
      received.update(piece);
      writer.write(piece);
      progress();
    };
    let hasEnded = false;
    const observer = new Server(loser.address, loser.timeoutMs);
    // A server whose snapshot hangs keeps the connection alive for ever.
    const watchdog = context
      .until(`${loser.node} sends its snapshot`, async () => {
        if (hasEnded || bytes > 0) return true;
        const keys = Number((await observer.info()).current_save_keys_processed ?? 0);
        return { text: `it has written ${keys} keys`, remaining: Number.MAX_SAFE_INTEGER - keys };
      })
      .catch((error: unknown) => stalled.abort(error));
    try {
      return await fullCopy(loser, take, progress);
    } finally {
      hasEnded = true;
      await watchdog;
      observer.close();
    }
  });
  // The file may have no checksum of its own.
  if ((await context.files.digest(file, progress)) !== received.digest('hex'))
    throw refusal(`${context.files.path(file)} differs from what ${loser.node} sent: check the disk, and run the same command again`);
  return { ...before, id, offset };
}

async function askForCopy(context: StepContext, loser: Server, file: string): Promise<Point> {
  // A resume empties the step's own folder, and must find this copy. One from before the latest fence may lack writes.
  const name = `${loser.address.port}-${(await loser.info()).run_id?.slice(0, 8)}-${context.recall(`fences of ${loser.node}`) ?? 0}`;
  const path = context.files.path(`copies/${name}.rdb`);
  onDisk(path, () => makeFolder(context.files.path('copies')));
  const commands = [loser.typed(['--rdb', `${path}.partial`]), ['mv', `${path}.partial`, path]];
  await context.askOperator(`This user may not copy the data. ${AS_ADMINISTRATOR}`, commands, async () => {
    const defect = existsSync(path) ? await defectOfRdb(path, () => context.progress(`verifying ${path}`)) : 'it does not exist yet';
    return defect === null || `${path} is no whole copy: ${defect}`;
  });
  await context.files.write(file, async (writer) => {
    for await (const piece of createReadStream(path)) writer.write(piece as Buffer);
  });
  return { ...pointOf(await loser.info()), id: null };
}

/** Returns the file, and the point in the server's history that it holds. */
export async function takeCopy(context: StepContext, loser: Server, folder: string): Promise<readonly [file: string, point: Point]> {
  const file = `${folder}/${COPY}`;
  const point = await download(context, loser, file).catch((error: unknown) =>
    isDenied(error) ? askForCopy(context, loser, file) : Promise.reject(error),
  );
  await recordCopy(context, loser, file);
  return [file, point];
}

/** For a loser whose data are gone: verifies and records the copy that an earlier release took. */
export async function adoptCopy(context: StepContext, loser: Server): Promise<void> {
  const file = earlierFile(context.files, loser.node, COPY);
  if (file === null) throw refusal(`${loser.node} was resynced already, and no copy of it was taken: add --have-copy to go on`);
  await context.verifySaved();
  await recordCopy(context, loser, file);
}
