/**
 * The journal of one recovery, format 1: a line of JSON for each record, on the disk before the action that it announces. A last line
 * without its line break was torn by a crash or a full disk, and its action has not begun.
 */
import { closeSync, existsSync, fsyncSync, ftruncateSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { LightconeError } from '../../base/core/index.ts';
import { checkFolderLock } from '../../base/node/file-lock.ts';
import { syncDirectorySync } from '../../base/node/write-atomically-sync.ts';
import type { RecoveryPlan } from './plan.ts';
import { makeFolder, OWNER_ONLY, onDisk } from './saved-files.ts';
import type { SavedCopy, SavedWrites } from './step.ts';

const VERSION = 1;

/** The key of a fact whose value is a node: an irreversible step has begun, but has not touched the data of this one. */
export const INTACT = 'data are intact';
/** Begins the key of a fact whose value, unless null, is a task for a person after the recovery. */
export const LEFT_TO_DO = 'left to do: ';

export type JournalEvent =
  /** A later plan replaces an earlier one, after that was undone or the situation changed. */
  | { readonly type: 'plan'; readonly version: number; readonly plan: RecoveryPlan }
  /** `undo` is the title of the undo, `irreversible` or `unneeded`. */
  | { readonly type: 'begin'; readonly step: string; readonly title: string; readonly undo: string }
  | { readonly type: 'done' | 'undoing' | 'undone'; readonly step: string }
  | { readonly type: 'said' | 'failed' | 'outdated'; readonly step: string; readonly text: string }
  | { readonly type: 'fact'; readonly key: string; readonly value: unknown }
  | { readonly type: 'saved'; readonly step: string; readonly saved: SavedWrites; readonly digests: { readonly [path: string]: string } }
  | { readonly type: 'copied'; readonly step: string; readonly copy: SavedCopy; readonly digests: { readonly [path: string]: string } }
  | { readonly type: 'finished' | 'withdrawn' | 'abandoned' };

/** `at` is a time in ISO 8601. */
export type JournalRecord = JournalEvent & { readonly at: string };
export type SavedRecord = JournalRecord & { readonly type: 'saved' };
export type CopiedRecord = JournalRecord & { readonly type: 'copied' };

export type StepState = 'begun' | 'done' | 'undoing';

function recordsIn(text: string, path: string): JournalRecord[] {
  const lines = text
    .replace(/^\uFEFF/, '')
    .split('\n')
    .slice(0, -1);
  return lines.map((line, i) => {
    const refuse = (what: string): never => {
      throw new LightconeError('LC_FILE', `${path}, line ${i + 1}, ${what}`, { path, line: i + 1 });
    };
    const damaged = 'is no record of a recovery journal: restore the file, or start a new recovery in another folder';
    let record: JournalRecord | null = null;
    try {
      record = JSON.parse(line) as JournalRecord | null;
    } catch {
      refuse(damaged);
    }
    if (typeof record?.type !== 'string' || typeof record.at !== 'string' || (i === 0 && record.type !== 'plan')) return refuse(damaged);
    if (record.type === 'plan' && record.version !== VERSION) refuse(`has version ${record.version}, not ${VERSION}: update lightcone`);
    return record;
  });
}

export class Journal {
  readonly #path: string;
  readonly #records: JournalRecord[];
  #bytes: number;
  /** The file may go on after `#bytes`. */
  #isTorn: boolean;

  /** Reads the file if it exists. Throws LC_FILE. */
  constructor(path: string) {
    const bytes = existsSync(path) ? onDisk(path, () => readFileSync(path)) : Buffer.alloc(0);
    this.#path = path;
    this.#bytes = bytes.lastIndexOf('\n') + 1;
    this.#isTorn = bytes.length > this.#bytes;
    this.#records = recordsIn(bytes.toString(), path);
  }

  get records(): readonly JournalRecord[] {
    return this.#records;
  }

  /** Throws LC_DISK_FULL and LC_FILE. */
  append(event: JournalEvent): void {
    const line = `${JSON.stringify({ at: new Date().toISOString(), ...event })}\n`;
    checkFolderLock(this.#path);
    onDisk(this.#path, () => {
      makeFolder(dirname(this.#path));
      const fd = openSync(this.#path, 'a', OWNER_ONLY);
      try {
        if (this.#isTorn) ftruncateSync(fd, this.#bytes);
        this.#isTorn = true;
        writeFileSync(fd, line);
        fsyncSync(fd);
      } finally {
        closeSync(fd);
      }
      if (this.#bytes === 0) syncDirectorySync(dirname(this.#path));
    });
    this.#isTorn = false;
    // The action that the record announces must not begin either.
    checkFolderLock(this.#path);
    this.#bytes += Buffer.byteLength(line);
    this.#records.push(JSON.parse(line) as JournalRecord);
  }

  begin(plan: RecoveryPlan): void {
    this.append({ type: 'plan', version: VERSION, plan });
  }

  /** The records after the last one of a type. */
  since(type: JournalEvent['type']): readonly JournalRecord[] {
    return this.#records.slice(this.#records.findLastIndex((record) => record.type === type) + 1);
  }

  get plan(): RecoveryPlan | null {
    return this.#records.findLast((record) => record.type === 'plan')?.plan ?? null;
  }

  /** Whether the recovery has finished, or was undone completely. */
  get isClosed(): boolean {
    return this.#records.some(({ type }) => type === 'finished' || type === 'abandoned');
  }

  /** Whether the latest plan was given up by `--undo`. */
  get isWithdrawn(): boolean {
    return this.#records.findLast(({ type }) => type === 'withdrawn' || type === 'plan')?.type === 'withdrawn';
  }

  /** The steps that may have had an effect, in the order in which they began. */
  get steps(): ReadonlyMap<string, StepState> {
    const states = new Map<string, StepState>();
    for (const record of this.#records) {
      // A new plan runs every step again, but an effect that is left must still be undone.
      if (record.type === 'plan') for (const step of states.keys()) states.set(step, 'begun');
      else if (record.type === 'begin' || record.type === 'outdated') states.set(record.step, 'begun');
      else if (record.type === 'done' || record.type === 'undoing') states.set(record.step, record.type);
      else if (record.type === 'undone') states.delete(record.step);
    }
    return states;
  }

  recall<T>(key: string): T | undefined {
    const record = this.#records.findLast((one) => one.type === 'fact' && one.key === key);
    return record?.type === 'fact' ? (record.value as T) : undefined;
  }

  get saved(): readonly SavedRecord[] {
    return this.#records.filter((record) => record.type === 'saved');
  }

  /** The newest saved set of each server. */
  get lastSaved(): readonly SavedRecord[] {
    return [...new Map(this.saved.map((record) => [record.saved.node, record])).values()];
  }

  /** Oldest first. */
  get copies(): readonly CopiedRecord[] {
    return this.#records.filter((record) => record.type === 'copied');
  }

  /**
   * The saves and copies that no later one replaces. One that was followed by a discard is never replaced: a server that came back as
   * a primary is saved again, but no longer has what the first save holds.
   */
  get kept(): readonly (SavedRecord | CopiedRecord)[] {
    const kept = new Map<string, SavedRecord | CopiedRecord>();
    // By node: how often it may have lost its data, and whether that has happened since it was last saved or copied.
    const generations = new Map<string, number>();
    const discarded = new Set<string>();
    let keep = '';
    for (const record of this.#records)
      if (record.type === 'begin' && record.undo === 'irreversible') for (const node of generations.keys()) discarded.add(node);
      else if (record.type === 'fact' && record.key === INTACT) discarded.delete(record.value as string);
      else if (record.type === 'plan') {
        // With another winner, a side that still has its data is saved anew, or is itself the winner.
        const intact = keep === record.plan.keep ? [] : [...generations].filter(([node]) => !discarded.has(node));
        for (const [node, generation] of intact) for (const type of ['saved', 'copied']) kept.delete(`${generation} ${type} ${node}`);
        keep = record.plan.keep;
      } else if (record.type === 'saved' || record.type === 'copied') {
        const { node } = record.type === 'saved' ? record.saved : record.copy;
        generations.set(node, (generations.get(node) ?? 0) + Number(discarded.delete(node)));
        kept.set(`${generations.get(node)} ${record.type} ${node}`, record);
      }
    return [...kept.values()];
  }
}
