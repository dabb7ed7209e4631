/** Brings the files that the command of `--run` has written, such as a test report, out of the layer that is thrown away. */
import { copyFileSync, existsSync, mkdirSync, realpathSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative, resolve } from 'node:path';
import { entriesOf, statOf } from '../../base/node/optional-files.ts';
import { isSqliteFile } from '../../services/project-reader/index.ts';
import type { WrittenFile } from '../../services/real-runner/index.ts';
import { oneLine } from '../../verdicts/report/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { counted } from '../shell/report.ts';
import type { Io } from '../shell/verb.ts';

const OUTPUT_FOLDER = '.lightcone/output';
/** Such as a development log of years, to which the service has added a line. */
const LARGEST_UNASKED_BYTES = 100 * 2 ** 20;
const MOST_NAMED = 3;

const isWithin = (path: string, folder: string): boolean => !`${relative(folder, path)}/`.startsWith('../');
/** The end of the path need not exist. */
const realPathOf = (path: string): string => (existsSync(path) ? realpathSync(path) : join(realPathOf(dirname(path)), basename(path)));

/** Throws LC_USAGE. */
export function checkKeptPaths(args: Arguments): void {
  for (const path of args.texts('keep')) {
    if (!args.has('run')) throw usageError(`--keep ${path} is for the files of a command: add --run, or leave it out`, { option: 'keep' });
    if (isWithin(process.cwd(), realPathOf(resolve(path))))
      throw usageError(`--keep '${path}' would let the service change your whole project: name the file or folder of the report`, {
        option: 'keep',
      });
  }
}

/** A failed copy leaves an earlier file at `target` whole. */
function deliver({ source }: WrittenFile, target: string): void {
  const draft = join(dirname(target), `.lightcone-${process.pid}`);
  mkdirSync(dirname(target), { recursive: true });
  try {
    copyFileSync(source, draft);
    renameSync(draft, target);
  } finally {
    rmSync(draft, { force: true });
  }
}

function copyToOutputFolder(files: readonly WrittenFile[], io: Io): void {
  rmSync(OUTPUT_FOLDER, { recursive: true, force: true });
  if (files.length === 0) return;
  mkdirSync(OUTPUT_FOLDER, { recursive: true });
  writeFileSync(join(OUTPUT_FOLDER, '.gitignore'), '*\n');
  const nameOf = ({ path }: WrittenFile): string => relative(isWithin(path, '.') ? '.' : '/', path);
  for (const file of files) if (nameOf(file) !== '.gitignore') deliver(file, join(OUTPUT_FOLDER, nameOf(file)));
  const tops = [...new Set(files.flatMap((file) => nameOf(file).split('/', 1)))];
  const names = [...tops.slice(0, MOST_NAMED), ...(tops.length > MOST_NAMED ? ['...'] : [])].join(', ');
  io.out(oneLine(`Files of this run are in ${OUTPUT_FOLDER} (${names}). --keep PATH writes a report to its own place.`));
}

/** Selects the files in the current folder or in the targets of its symbolic links, and the files that the command line names. */
function selectOutput(files: readonly WrittenFile[], command: string, io: Io): readonly WrittenFile[] {
  const words = new Set(command.split(/[\s'"=<>;&|/]+/));
  const folders = ['.', ...entriesOf('.').flatMap((entry) => (entry.isSymbolicLink() ? realPathOf(resolve(entry.name)) : []))];
  const wanted = files.filter(({ path }) => folders.some((folder) => isWithin(path, folder)) || words.has(basename(path)));
  const large = wanted.filter(({ source }) => (statOf(source)?.size ?? 0) > LARGEST_UNASKED_BYTES);
  for (const { path } of large)
    io.out(oneLine(`${relative('.', path)} is too large for ${OUTPUT_FOLDER}. --keep writes it to its own place.`));
  return wanted.filter((file) => !large.includes(file) && !isSqliteFile(file.source.replace(/-(wal|shm)$/, '')));
}

/** Returns the files of `--keep` that could not be written. It throws nothing, because the recording has yet to be saved. */
export function deliverCommandOutput(written: readonly WrittenFile[], args: Arguments, io: Io): readonly string[] {
  const files = written.filter(({ source }) => existsSync(source));
  const rest = new Set(files);
  const undelivered: string[] = [];
  const tryToWrite = (place: string, write: () => void): boolean => {
    try {
      write();
      return true;
    } catch (error) {
      io.err(oneLine(`LC_ENVIRONMENT: ${place} cannot be written (${(error as NodeJS.ErrnoException).code}): fix that, and record again.`));
      return false;
    }
  };
  for (const given of args.texts('keep')) {
    const place = realPathOf(resolve(given));
    const kept = files.filter(({ path }) => isWithin(path, place));
    for (const file of kept) {
      if (tryToWrite(relative('.', file.path), () => deliver(file, file.path))) rest.delete(file);
      else undelivered.push(file.path);
    }
    const { length } = kept.filter((file) => !rest.has(file));
    io.out(oneLine(length === 0 ? `Nothing was written to ${given}.` : `Kept ${given} (${counted(length, 'file')}).`));
  }
  tryToWrite(OUTPUT_FOLDER, () => copyToOutputFolder(selectOutput([...rest], args.text('run') ?? '', io), io));
  return undelivered;
}
