/** A row of the table of drills: a situation on real servers, and what `lightcone watch` must say about it. */
import type { State, TroubleKind } from '../../../src/production/watch/index.ts';
import type { Stage } from './stage.ts';

/** A failure. The alert must fire in time, and nothing may page unless this alert does. */
export interface ExpectedAlert {
  readonly alert: TroubleKind;
  readonly severity: 'page' | 'ticket';
  /** From the end of `run`. */
  readonly withinMs: number;
  /** What health and metrics must show after the alert. */
  readonly state: State;
  /** What the alert's sentence must match. */
  readonly says?: RegExp;
  /** Set this if `watch --once` cannot find it, because that needs a canary or earlier observations. */
  readonly needsHistory?: true;
}

/** A healthy oddity. `no alert` also requires the state `one-truth` at the end. */
export interface ExpectedQuiet {
  readonly quiet: 'no alert' | 'no page';
  /** How long the watch goes on after the end of `run`. */
  readonly forMs: number;
  /** What the sentence of the health check must match at the end. */
  readonly says?: RegExp;
}

export interface DrillRow {
  /** For `npm run drill -- NAME`. It begins with the system: `postgres-primary-dead`. */
  readonly name: string;
  /** As the guide prints it. */
  readonly situation: string;
  readonly expected: ExpectedAlert | ExpectedQuiet;
  /** Whether the row is part of the sample that CI runs. There, time limits are not enforced. */
  readonly inCi?: true;
  /** Starts the servers, calls `stage.watch`, and brings about the situation. The stage stops everything afterwards. */
  run(stage: Stage): Promise<void>;
}

/** The rows of one system. */
export interface SystemDrills {
  /** As the guide prints it: `PostgreSQL`. */
  readonly system: string;
  /** The programs that its rows need and this machine lacks. */
  missing(): readonly string[];
  readonly rows: readonly DrillRow[];
}

const FAILURE_MS = 15_000;
const SPLIT_BRAIN_MS = 2000;

type Details = Partial<Pick<ExpectedAlert, 'says' | 'needsHistory' | 'withinMs'>>;

export const pages = (alert: TroubleKind, state: State, details: Details = {}): ExpectedAlert => ({
  alert,
  state,
  severity: 'page',
  withinMs: alert === 'split-brain' ? SPLIT_BRAIN_MS : FAILURE_MS,
  ...details,
});

export const ticket = (alert: TroubleKind, state: State, details: Details = {}): ExpectedAlert => ({
  ...pages(alert, state, details),
  severity: 'ticket',
});

/** It lasts longer than the delay of any alert of a state. */
export const quiet = (what: ExpectedQuiet['quiet'] = 'no alert', says?: RegExp): ExpectedQuiet => ({
  quiet: what,
  forMs: FAILURE_MS,
  ...(says === undefined ? {} : { says }),
});
