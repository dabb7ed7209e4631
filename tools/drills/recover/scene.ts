/** A split brain on real servers, with clients that write to both sides, and the check that none of their writes is lost. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Stage } from '../table/stage.ts';

/** Each side acknowledges at least this many writes before the recovery begins. */
const WRITES_BEFORE = 60;

export interface Scene {
  readonly addresses: readonly string[];
  /** The cluster in the configuration of `watch`. */
  readonly watched: object;
  readonly keep: string;
  /** The section `hosts` of the file of host commands. */
  readonly hosts: object;
  readonly writers: Writers;
  /** Which of these acknowledged writes are neither on the winner nor in the folder of the recovery. */
  lost(acknowledged: readonly string[], folder: string): Promise<readonly string[]>;
}

export interface RecoveryDrill {
  readonly name: string;
  readonly situation: string;
  missing(): readonly string[];
  build(stage: Stage): Promise<Scene>;
}

/** Makes the write with this name. It throws unless the server acknowledged it. */
export type Write = (name: string) => Promise<unknown>;

/** One client for each side. They go on trying until `stop`, also at a server that refuses them. */
export class Writers {
  readonly acknowledged: string[] = [];
  readonly #loops: Promise<void>[] = [];
  #isStopped = false;

  static async start(stage: Stage, sides: readonly Write[]): Promise<Writers> {
    const writers = new Writers();
    stage.atEnd(() => writers.stop());
    writers.#loops.push(...sides.map((write, side) => writers.#loop(write, side)));
    const countOf = (side: number): number => writers.acknowledged.filter((name) => name.startsWith(`side${side}-`)).length;
    await stage.until('both sides have taken writes', () => sides.every((_, side) => countOf(side) >= WRITES_BEFORE));
    return writers;
  }

  async #loop(write: Write, side: number): Promise<void> {
    for (let n = 0; !this.#isStopped; n++) {
      const name = `side${side}-${n}`;
      const isAcknowledged = await write(name).then(
        () => true,
        () => false,
      );
      if (isAcknowledged) this.acknowledged.push(name);
      await sleep(isAcknowledged && n < WRITES_BEFORE ? 1 : 40);
    }
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await Promise.all(this.#loops);
  }
}

/** It makes each side's saved set larger than the full disk of a drill. */
export const PADDING = 'x'.repeat(2000);

export function savedFiles(folder: string, ending: string): readonly string[] {
  const saved = join(folder, 'saved');
  const names = existsSync(saved) ? readdirSync(saved, { recursive: true, encoding: 'utf8' }) : [];
  return names.filter((name) => name.endsWith(ending)).map((name) => join(saved, name));
}

export function savedLines<T>(folder: string, ending: string): readonly T[] {
  const lines = savedFiles(folder, ending).flatMap((path) => readFileSync(path, 'utf8').split('\n').slice(0, -1));
  return lines.map((line) => JSON.parse(line) as T);
}
