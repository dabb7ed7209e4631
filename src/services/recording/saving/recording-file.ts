/**
 * The file that one `record` saves to, while an editor, git or another `record` may change it. Each save reads the file again:
 *
 * 1. Changed names are adopted.
 * 2. Other changes stay, with the new requests among them, if the file still has all requests on which the new requests build.
 * 3. Otherwise the file is left alone, and this recording goes to a new file beside it.
 */
import { hash } from 'node:crypto';
import { chmodSync, existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { LightconeError } from '../../../base/core/index.ts';
import { FileLock } from '../../../base/node/file-lock.ts';
import { fileError } from '../../../base/node/input-file.ts';
import { statOf } from '../../../base/node/optional-files.ts';
import { writeAtomicallySync } from '../../../base/node/write-atomically-sync.ts';
import type { Entry, Recording } from '../entry.ts';
import { formatHar, readHar, writeHar } from '../har.ts';
import { FormerNames } from './former-names.ts';

const NOTHING: Recording = { entries: [], notTested: [] };
const LOCK_ATTEMPTS = 40;
const LOCK_POLL_MS = 50;

const identityOf = ({ startedMs, client, request }: Entry): string => `${startedMs} ${client} ${request.method} ${request.origin}`;

/** The entries by keys that an edit of their names, paths or bodies does not change. */
function keyed(entries: readonly Entry[]): ReadonlyMap<string, Entry> {
  const counts = new Map<string, number>();
  return new Map(
    entries.map((entry) => {
      const count = (counts.get(identityOf(entry)) ?? 0) + 1;
      counts.set(identityOf(entry), count);
      return [`${identityOf(entry)} ${count}`, entry];
    }),
  );
}

const textWithoutNames = ({ entries, notTested, tests }: Recording): string =>
  formatHar({ entries: entries.map((entry) => ({ ...entry, name: undefined })), notTested, tests });

function versionOf(path: string): string {
  const stats = statOf(path);
  return String([stats?.ino, stats?.size, stats?.ctimeMs]);
}

/** Returns null for a file that is no recording, as during a merge. */
function tryRead(path: string): Recording | null {
  try {
    return existsSync(path) ? readHar(path) : NOTHING;
  } catch (error) {
    if (error instanceof LightconeError) return null;
    throw error;
  }
}

/** Returns null if another process does not release the lock. Throws LC_FILE. */
function tryLock(path: string): FileLock | null {
  for (let attempt = 0; attempt < LOCK_ATTEMPTS; attempt++)
    try {
      mkdirSync(dirname(path), { recursive: true });
      return FileLock.acquireSync(path);
    } catch (error) {
      if (!(error instanceof LightconeError))
        throw fileError(
          path,
          `cannot be written (${(error as NodeJS.ErrnoException).code}): check the free space and the rights of its folder`,
        );
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, LOCK_POLL_MS);
    }
  return null;
}

/** Returns the path of the copy. It is named after its content, so no other copy is overwritten. Throws LC_FILE. */
function backUp(path: string, folder: string): string {
  try {
    const bytes = readFileSync(path);
    const copy = join(folder, `${basename(path, '.har')}.${hash('sha256', bytes).slice(0, 8)}.har`);
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, '.gitignore'), '*\n');
    writeAtomicallySync(copy, (fd) => writeFileSync(fd, bytes), { temporary: `${copy}.tmp` });
    chmodSync(copy, 0o600);
    return copy;
  } catch (error) {
    throw fileError(
      path,
      `cannot be copied to ${folder} (${(error as NodeJS.ErrnoException).code}): check the free space and the rights of that folder`,
    );
  }
}

type Hide = (recording: Recording) => Recording;

export interface RecordingFileOptions {
  /** Where the file is kept before `isFresh` replaces it. */
  readonly backupFolder?: string;
  /** Replace all requests, even if the file cannot be read. */
  readonly isFresh: boolean;
  /** The digest of the command of `--run`. */
  readonly client: string | undefined;
  /** The names of the operations that were written by hand. */
  readonly takenNames: readonly string[];
}

export class RecordingFile {
  /** Where the recording is saved. It changes after a conflict or a failure. */
  path: string;
  /** The file has got other requests meanwhile, which were kept. */
  isMerged = false;
  /** The copy of the file that a fresh recording has replaced. */
  backupPath: string | undefined;
  /** Why the recording has gone to the temporary folder. */
  failure: string | undefined;
  /** The file was no recording at the start, so its names are unknown. */
  readonly wasUnreadable: boolean;
  readonly #backupFolder: string | undefined;
  /** The content at the start, with its placeholders. */
  readonly original: Recording;
  /** The entries of `original` to which the new requests are added. */
  readonly earlier: readonly Entry[];
  /** The other entries of `original`, with their latest names. */
  replaced: readonly Entry[];
  readonly #takenNames: readonly string[];
  /** The names that the user has given to new requests, by the keys of those. */
  readonly #renamed = new Map<string, string>();
  readonly #firstVersion: string;
  /** The content as it was last read or written. Null if it could not be read. */
  #known: Recording | null;
  /** The range of the known entries that the next save replaces. */
  #range: { readonly start: number; readonly end: number };
  #hasSaved = false;

  /** Throws LC_FILE. */
  constructor(path: string, { isFresh, client, takenNames, backupFolder }: RecordingFileOptions) {
    this.path = path;
    this.#takenNames = takenNames;
    this.#firstVersion = versionOf(path);
    this.#known = isFresh || !existsSync(path) ? tryRead(path) : readHar(path);
    this.wasUnreadable = this.#known === null;
    this.#backupFolder = isFresh ? backupFolder : undefined;
    this.original = this.#known ?? NOTHING;
    const { entries, tests } = this.original;
    // A command that is run again replaces its own requests, unless later requests may depend on them.
    const start =
      isFresh || tests !== undefined ? 0 : entries.findLastIndex((entry) => client === undefined || entry.client !== client) + 1;
    this.earlier = entries.slice(0, start);
    this.replaced = entries.slice(start);
    this.#range = { start, end: entries.length };
  }

  /** The new entries as they were last saved. */
  get added(): readonly Entry[] {
    return this.#known?.entries.slice(this.#range.start, this.#range.end) ?? [];
  }

  /** Where the known range is in the current content. Null if the changes cannot be merged. */
  #findRange(known: Recording, current: Recording): { readonly start: number; readonly end: number } | null {
    const keys = [...keyed(known.entries).keys()];
    const positions = new Map([...keyed(current.entries).keys()].map((key, position) => [key, position]));
    if (current.tests !== undefined || !keys.slice(0, this.#range.start).every((key) => positions.has(key))) return null;
    const own = known.entries.slice(this.#range.start, this.#range.end);
    const start = own.length === 0 ? current.entries.length : positions.get(keys[this.#range.start] as string);
    if (start === undefined) return null;
    const end = start + own.length;
    const isUntouched =
      textWithoutNames({ ...NOTHING, entries: own }) === textWithoutNames({ ...NOTHING, entries: current.entries.slice(start, end) });
    // Requests that were added meanwhile may depend on the requests that are to be replaced.
    return isUntouched && (this.#hasSaved || end === current.entries.length) ? { start, end } : null;
  }

  #adoptChanges(added: Recording): 'adopted' | 'conflict' {
    const [known, current] = [this.#known, tryRead(this.path)];
    if (known === null) return versionOf(this.path) === this.#firstVersion ? 'adopted' : 'conflict';
    if (current === null) return 'conflict';
    const isSame = textWithoutNames(known) === textWithoutNames(current);
    const range = isSame ? this.#range : this.#findRange(known, current);
    if (range === null || (!isSame && added.tests !== undefined)) return 'conflict';
    const own = current.entries.slice(range.start, range.end);
    for (const [i, [key, { name }]] of [...keyed(own)].entries()) {
      const former = known.entries[this.#range.start + i]?.name;
      if (name !== undefined && name !== former) this.#renamed.set(this.#hasSaved ? key : `name ${former}`, name);
    }
    if (!this.#hasSaved) this.replaced = own;
    this.isMerged ||= !isSame;
    this.#known = current;
    this.#range = range;
    return 'adopted';
  }

  #withNames({ entries, tests }: Recording, others: readonly Entry[]): readonly Entry[] {
    // The requests of tests have got their former names when they were chosen.
    if (tests !== undefined) return entries.map((entry) => ({ ...entry, name: this.#renamed.get(`name ${entry.name}`) ?? entry.name }));
    const names = new Map(new FormerNames(this.replaced).assign(entries.filter(({ name }) => name !== undefined)));
    for (const [key, entry] of keyed(entries)) if (this.#renamed.has(key)) names.set(entry, this.#renamed.get(key) as string);
    const taken = new Set([...this.#takenNames, ...others.flatMap(({ name }) => name ?? [])]);
    const reserved = new Set(names.values());
    const findFreeName = (proposed: string): string => {
      let name = proposed;
      for (let count = 2; taken.has(name) || reserved.has(name); count++) name = proposed.replace(/\d*$/, String(count));
      return name;
    };
    return entries.map((entry) => {
      const kept = names.get(entry);
      const name = kept !== undefined && !taken.has(kept) ? kept : entry.name && findFreeName(entry.name);
      if (name !== undefined) taken.add(name);
      return { ...entry, name };
    });
  }

  #divert(): void {
    const stem = this.path.replace(/(\.unmerged\d*)?\.har$/, '');
    this.path = `${stem}.unmerged.har`;
    for (let count = 2; existsSync(this.path); count++) this.path = `${stem}.unmerged${count}.har`;
  }

  #write(path: string, added: Recording, hideOthers: Hide): Recording {
    const { start, end } = this.#range;
    const known = this.#known ?? NOTHING;
    const others = hideOthers({ entries: known.entries.toSpliced(start, end - start), notTested: known.notTested });
    const own = this.#withNames(added, others.entries);
    writeHar(path, {
      entries: others.entries.toSpliced(start, 0, ...own),
      notTested: [...new Set([...(others.entries.length === 0 ? [] : others.notTested), ...added.notTested])],
      tests: added.tests,
    });
    if (this.failure !== undefined) chmodSync(path, 0o600);
    this.path = path;
    this.#known = readHar(path);
    this.#range = { start, end: start + own.length };
    this.#hasSaved = true;
    return this.#known;
  }

  /** For a save that nobody can repeat: if it fails, the recording goes to the temporary folder. Throws LC_FILE if that fails too. */
  saveOrRescue(added: Recording, hideOthers: Hide): Recording {
    try {
      return this.save(added, hideOthers);
    } catch (error) {
      if (!(error instanceof LightconeError)) throw error;
      this.failure = error.message;
      let folder: string | undefined;
      try {
        folder = mkdtempSync(join(tmpdir(), 'rescued-recording-'));
        return this.#write(join(folder, basename(this.path)), added, hideOthers);
      } catch {
        if (folder !== undefined) rmSync(folder, { recursive: true, force: true });
        throw error;
      }
    }
  }

  /**
   * Saves `added` in place of what the previous call has saved, and returns the whole content. The names of its entries are proposals.
   * `hideOthers` replaces the secrets of the other entries. Throws LC_FILE.
   */
  save(added: Recording, hideOthers: Hide): Recording {
    const lock = tryLock(this.path);
    try {
      if (lock === null || this.#adoptChanges(added) === 'conflict') this.#divert();
      if (!this.#hasSaved && this.#backupFolder !== undefined && existsSync(this.path))
        this.backupPath = backUp(this.path, this.#backupFolder);
      return this.#write(this.path, added, hideOthers);
    } finally {
      lock?.release();
    }
  }
}
