/** What a runner provides, so that `runSchedule` can order the calls of an experiment. */
import type { Aim, Answer, OperationCall, Outcome, ServiceStep, Turn } from './experiment.ts';
import type { Timing } from './runner.ts';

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

/** Stands between the instances and what they talk to. */
export interface StepControl {
  /** While it is true, statements for which no client waits are held. */
  postponesBackground: boolean;
  /** Holds or breaks the step when it comes. The occurrences of `aim` count from now. */
  arm(aim: Aim, effect: 'hold' | 'kill' | 'reset', onHit: (step: ServiceStep) => void): void;
  /** The number of holds that have not ended. */
  readonly heldCount: number;
  /** Ends the oldest hold. */
  releaseFirst(): void;
  /** Ends all holds, and withdraws an aim that has not been hit. */
  release(): void;
  /** All replicas get nothing from their primaries for that long. */
  delayReplication(ms: number): void;
}

export interface Stage {
  readonly instances: StepControl;
  readonly timing: Timing;
  readonly nowMs: number;
  callerOf(id: number): GatedClient;
  /** Starts the call. Its first request waits at the gate. `delayMs` is added to its timeout. */
  begin(call: OperationCall, delayMs: number): void;
  sleep(ms: number): Promise<void>;
  /** Resolves with false if the time is up first. */
  until(condition: () => boolean, limitMs?: number): Promise<boolean>;
  /** Something has happened that `until` may wait for. */
  changed(): void;
  /** As in `Contents`, for the rest of the experiment. Only a runner with the ability `slow-rows` needs it. */
  slowDownRows?(tables: readonly string[]): Promise<boolean>;
  /** Waits until all instances are up. */
  recover(): Promise<void>;
}

export type GroupResult = Pick<Outcome, 'answers' | 'hit' | 'heldMs' | 'wasBlocked' | 'redelivery'>;
