/** What answers as a program's database: the real server (`lockstep`), or a stand-in (`NAME/stand-in`). */
import type { Life } from '../process/life.ts';

/** Puts a database back to the state in which this was taken. */
export type Snapshot = () => void;

export interface Engine {
  readonly isReal: boolean;
  /** Its name and version, for verdicts. */
  readonly label: string;
  /** What it cannot show. */
  readonly notTested?: string;
  /** What takes time and has to be there before a run. Rejects with LC_ENVIRONMENT. */
  prepare?(): Promise<void>;
  /** What its simulated process does first. `again`: it ran before in this run. Otherwise it begins with `snapshot`, or empty. */
  start(life: Life, again: boolean, snapshot?: Snapshot): void;
  /** Of the run that has just ended. */
  snapshot?(): Snapshot;
  /** Ends its real processes after a run. */
  stop?(): void;
}
