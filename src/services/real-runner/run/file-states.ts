/** Puts the files of a session back, as far as that is safe under its running processes. */

import { isLog } from '../files/caches.ts';
import { shownPath, toBytePath } from '../files/change-tracker.ts';
import type { FileChange, SnapshotName } from '../files/snapshots.ts';
import type { Deployment } from './deployment.ts';
import type { Instance } from './instance.ts';

/** Background work may write while its files are put back. */
const MOST_TRIES = 3;

export class FileStates {
  /** The files that stay between experiments, each with its version. Null until the file has been built again. */
  readonly caches = new Map<string, string | null>();
  /** A restore has removed files under the running processes. */
  hasRemovedFiles = false;
  /** The services have failed after such a removal, so they need a restart with each. */
  servicesRememberFiles = false;
  /** How many restarts have made new files. The running processes may need these, and earlier snapshots lack them. */
  startsWithNewFiles = 0;
  readonly #deployment: Deployment;
  /** Temporary folders that the running processes created on restart, as Tomcat does. Restoring a snapshot keeps these folders. */
  readonly #startupFolders = new Set<string>();
  /** `startsWithNewFiles` when the state after `prepare` was saved. */
  #startsBeforeFirst = 0;
  /** The latest changes, if no process held them. A restore follows each review, and need not read all memory maps again. */
  #unheldChanges: string | null = null;

  constructor(deployment: Deployment) {
    this.#deployment = deployment;
  }

  async changesSince(name: SnapshotName): Promise<readonly FileChange[]> {
    const { restoredFiles } = this.#deployment.sqlite;
    const changes = await this.#deployment.files.ask({ do: 'compare', name });
    return changes.filter(({ path, isNew }) => !restoredFiles.includes(path) && !(isNew && this.#startupFolders.has(path)));
  }

  /** The snapshot also becomes the checkpoint. `kept` lists the numbered snapshots that are still needed. */
  async save(name: SnapshotName, kept?: readonly number[]): Promise<void> {
    if (name === 'original' || name === 'first') this.#startsBeforeFirst = this.startsWithNewFiles;
    const { files, instances } = this.#deployment;
    const mapped = instances.flatMap(({ machine, isUp }) => (isUp ? (machine.view?.mappedFiles() ?? []) : [])).map(toBytePath);
    await files.ask({ do: 'save', names: [name, 'checkpoint'], mapped, ...(kept && { kept }) });
  }

  /** Adds what the services have written as they started, such as their pid files, to the checkpoint. */
  async saveAfterRestart(name: SnapshotName = 'checkpoint'): Promise<void> {
    const changes = await this.changesSince('checkpoint');
    const withoutFolders = changes.filter(({ kind }) => kind !== 'folder');
    if (this.findNewEntry(withoutFolders) !== undefined) this.startsWithNewFiles++;
    else for (const { path, kind, isNew } of changes) if (kind === 'folder' && isNew) this.#startupFolders.add(path);
    await this.save(name);
  }

  /** Returns the path of an entry that a restore would remove. */
  findNewEntry(changes: readonly FileChange[]): string | undefined {
    const holdsCache = (folder: string): boolean => [...this.caches.keys()].some((path) => path.startsWith(`${folder}/`));
    return changes.find(({ path, isNew }) => isNew && !isLog(path) && !this.caches.has(path) && !holdsCache(path))?.path;
  }

  /** A process keeps a part of such a file in its memory, as an embedded database does, and may crash if the file changes under it. */
  #findHeldFiles(changes: readonly FileChange[], instances: readonly Instance[]): readonly string[] {
    const paths = changes.flatMap(({ path, kind }) => (kind === 'file' && !isLog(path) ? path : []));
    const key = JSON.stringify([changes, instances.map(({ id }) => id), this.#deployment.startCount]);
    if (paths.length === 0 || key === this.#unheldChanges) return [];
    const held = new Set(instances.flatMap(({ machine }) => machine.view?.filesOpenForUpdate().map(toBytePath) ?? []));
    this.#unheldChanges = paths.some((path) => held.has(path)) ? null : key;
    return paths.filter((path) => held.has(path));
  }

  /** Returns the path of a change that can be undone only while the services are down. */
  findRestartCause(changes: readonly FileChange[]): string | undefined {
    const [held] = this.#findHeldFiles(changes, this.#deployment.instances).filter((path) => !this.caches.has(path));
    return held ?? (this.servicesRememberFiles ? this.findNewEntry(changes) : undefined);
  }

  async needsRestartToRewind(): Promise<boolean> {
    return this.startsWithNewFiles > this.#startsBeforeFirst || this.findRestartCause(await this.changesSince('first')) !== undefined;
  }

  /**
   * Saves the files as the disk of the instance `from`, and shows the disk of `to`. Without `from`, both disks begin with the current
   * files. Resolves with the paths that have changed.
   */
  async switchDisk(from: number | undefined, to: number): Promise<readonly string[]> {
    const { files, instances, sqlite } = this.#deployment;
    await files.ask({ do: 'save', names: from === undefined ? ['disk-0', 'disk-1'] : [`disk-${from}`] });
    const changes = from === undefined ? [] : await this.changesSince(`disk-${to}`);
    if (changes.every(({ path }) => isLog(path))) return [];
    const spared = [...this.#findHeldFiles(changes, instances), ...changes.flatMap(({ path }) => (isLog(path) ? path : []))];
    const options = { spared, excluded: sqlite.restoredFiles, idleFolders: [], keepsCheckpoint: true };
    const restore = (): Promise<readonly FileChange[]> => files.ask({ do: 'restore', name: `disk-${to}`, options });
    return (await restore().catch(restore)).flatMap(({ path, kind }) => (kind === 'folder' ? [] : shownPath(path)));
  }

  /** Resolves with false if running processes have prevented it. Rejects with LC_ENVIRONMENT. */
  async restore(name: SnapshotName): Promise<boolean> {
    const { files, everyInstance, instances, client, sqlite } = this.#deployment;
    const running = everyInstance.filter(({ isUp }) => isUp);
    // The output of the user's own command is still needed, so it is not truncated.
    for (const instance of everyInstance) if (instance !== client) instance.output.limitSize();
    const idleFolders =
      running.length === 0 ? ['/'] : everyInstance.flatMap(({ isUp, dataFolder }) => (isUp ? [] : toBytePath(dataFolder)));
    const isBeforeStart = name === 'original' || name === 'after-setup';
    if (isBeforeStart) for (const path of this.caches.keys()) this.caches.set(path, null);
    if (running.length === 0) this.#startupFolders.clear();
    for (let tries = 1; tries <= MOST_TRIES; tries++) {
      const spared = isBeforeStart
        ? []
        : [...this.caches.keys(), ...this.#startupFolders, ...this.#findHeldFiles(await this.changesSince(name), running)];
      this.#unheldChanges = null;
      try {
        const options = { spared, excluded: sqlite.restoredFiles, idleFolders, followsComparison: !isBeforeStart };
        const undone = await files.ask({ do: 'restore', name, options });
        this.hasRemovedFiles = instances.some(({ isUp }) => isUp) && (this.hasRemovedFiles || this.findNewEntry(undone) !== undefined);
        return true;
      } catch (error) {
        if (running.length === 0) throw error;
      }
    }
    return false;
  }
}
