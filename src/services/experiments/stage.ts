/** What a runner provides, so that `runPhases` can carry out an experiment. */
import type { Contents } from '../database-changes/index.ts';
import type { Answer, Crash, Experiment, OperationCall, Outcome, Turn } from './experiment.ts';
import type { Timing } from './runner.ts';
import type { StepControl } from './step-control.ts';

/** An HTTP request of a call, as far as it has been sent and answered. */
export interface RecordedRequest {
  /** Counts the requests of its call, from 0. */
  readonly index: number;
  readonly message: { readonly line: string; readonly body: string; readonly isComplete: boolean };
  readonly response: { readonly status: number | null };
}

/** Runs one call at a time. The requests of the call wait at a gate. */
export interface GatedClient {
  /** Of the latest call. Null while it runs. */
  readonly answer: Answer | null;
  /** The number of requests of the call that have passed the gate. */
  readonly sent: number;
  /** The call has ended, or can go on only when more requests are allowed. */
  readonly isAtRest: boolean;
  /** Empty unless the operation is in `atLeastOnce`. */
  readonly recordedRequests: readonly RecordedRequest[];
  /** Lets so many further requests pass, by default all. With `loses`, the last of them and all after it fail. */
  allow(requests?: number, loses?: Turn['loses']): void;
  /** Sends a request again, past the gate. With `releasesOriginal`, the original is waiting there, and both are sent together. */
  repeat(index: number, options: { instance: number; releasesOriginal: boolean }, onEnd: (status: number | null) => void): void;
}

export interface Stage {
  readonly control: StepControl;
  readonly contents: Contents;
  /** What the `state` of the definition has made. */
  readonly state: unknown;
  readonly timing: Timing;
  readonly isRealTime: boolean;
  /** A monotonic clock, and the date that the services see. */
  readonly nowMs: number;
  readonly dateMs: number;
  /** Comes before each call of the prefix, and before the group. It includes `control.beginPhase`. */
  beginPhase(): void;
  /** Returns the function that reads what the stubs and the mail server have seen since now. */
  beginGroup(): () => Pick<Outcome, 'outsideCalls' | 'stubState'>;
  /** Comes after the last call, before the databases are read. `groupEndMs` is the date at which the group ended. */
  endCalls(experiment: Experiment, groupEndMs: number): Promise<void> | void;
  takeCrashes(): readonly Crash[];
  /** Starts a call of the prefix, or a probe. A process may remember the tokens of earlier experiments, so these must not come again. */
  beginAlone(call: OperationCall, state: unknown): GatedClient;
  callerOf(id: number): GatedClient;
  /** Starts a call of the group. Its first request waits at the gate. `delayMs` is added to its timeout. */
  begin(call: OperationCall, delayMs: number): void;
  /**
   * Lets the services run for `ms`. In real time, also waits until they are idle, and may return early: if `isOver`, or if no job is left.
   */
  sleep(ms: number, isOver?: () => boolean): Promise<void>;
  /** Present with the ability `periodic`. */
  readonly timers?: {
    /**
     * Skips `ms` in steps of up to five minutes. With `seeksJobs`, steps last up to one minute until that gets too slow.
     * Returns early if skipping takes too much real time.
     */
    travel(ms: number, seeksJobs?: boolean): Promise<void>;
    /** Stops all but the first instance of each service, until the end of the experiment. */
    keepOneInstance(): Promise<void>;
  };
  /** Present on real processes. Both functions wait, and resolve with the elapsed milliseconds. */
  readonly jobs?: {
    /** Waits until the queue retries an interrupted or failed job, or the wait times out. `faultEffect` is the fault's effect on the job. */
    awaitRetry(job: string, fault: string, faultEffect: 'killed' | 'failed' | 'delayed'): Promise<number>;
    /** Waits until a job that was queued with a delay has run. */
    awaitStart(job: string): Promise<number>;
  };
  /** Present with the ability `replay`. */
  readonly replays?: {
    /** Waits until the workers have run the jobs that are queued. */
    drain(): Promise<void>;
    /** Kills all instances, and starts them again. */
    restart(): Promise<void>;
    /** Switches to that instance's files, and hides the other instances' writes. Resolves with the paths that differ. */
    useDiskOf(instance: number): Promise<readonly string[]>;
  };
  /** Present with the ability `start`. */
  readonly starts?: {
    /** Stops the instances that serve clients, and resets the databases to their state after `setup`. */
    clear(): Promise<void>;
    /** Resolves with null when the instance is ready, or else with the reason why it failed to start. */
    start(instance: number): Promise<string | null>;
    /** Must be called last. Resolves with the number of rows in each table. */
    countRows(): Promise<{ readonly [table: string]: number }>;
  };
  /** Waits for `ms` only, so a statement or request may still be running afterwards. */
  pause(ms: number): Promise<void>;
  /** Resolves with false if the time is up first. */
  until(condition: () => boolean, limitMs?: number): Promise<boolean>;
  /** Something has happened that `until` may wait for. */
  changed(): void;
  /** All replicas get nothing from their primaries for that long. */
  delayReplication(ms: number): void | Promise<void>;
  /** Waits until all instances are up. */
  recover(): Promise<void>;
}

export type GroupResult = Pick<Outcome, 'answers' | 'hit' | 'heldMs' | 'wasBlocked' | 'redelivery' | 'localFiles' | 'started'>;
