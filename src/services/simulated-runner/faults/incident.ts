/**
 * An incident is a fault of a service that the simulator knows only as an `action`: this module carries it out. It happens at its
 * time, or, if it is aimed, at the next matching request from then on. So it keeps its place while a failing run is shrunk.
 */
import type { Fault } from '../../../verdicts/scenario/index.ts';
import { type RequestKind, requestKinds } from '../../wire/index.ts';

/** The name of the fault `action` that loses the next answer of a host. */
export const LOSE_ANSWER = 'lose-answer';

/** `before`: the request has not left. `after`: it was carried out, and its answer has not arrived. `answered`: the service has read it. */
export type Moment = 'before' | 'after' | 'answered';

export interface IncidentOptions {
  /** The node at the other end of the connections that it hits. Absent: all peers. */
  readonly peer?: string;
  /** Present if it is aimed, at a request of any instance of the node's service. */
  readonly moment?: Moment;
  readonly request?: RequestKind;
  readonly statement?: string;
  /** The least length of the answer. It tells a poll that found a job from one that did not. */
  readonly answerBytes?: number;
  /** How many matching requests pass first. */
  readonly skip?: number;
  /** How many matching requests it hits. The default is one. */
  readonly times?: number;
  /** The child process that it hits, such as `worker-2`. Absent: any. */
  readonly process?: string;
  /** Of a fail-over: the time until a managed service acts. */
  readonly detectMs?: number;
  /** The time from the promotion until the endpoint moves, and until the old primary comes back. */
  readonly endpointMs?: number;
  readonly rejoinMs?: number;
  /** The machine of the primary stops, and resets no connection. */
  readonly crash?: 'silent';
  /** How far a clock is ahead. Negative: it is behind. */
  readonly byMs?: number;
  /** Of the calendar: the name of the edge, its date and its time zone, and the time until it comes. */
  readonly edge?: string;
  readonly date?: string;
  readonly zone?: string;
  readonly inMs?: number;
}

export interface Incident {
  readonly fault: 'action';
  /** The name of its effect. */
  readonly name: string;
  readonly node: string;
  readonly options?: IncidentOptions;
  readonly atMs: number;
  /** How long the effect lasts, from when it happens. */
  readonly forMs?: number;
}

export const asFault = (incident: Incident): Fault => incident as Fault;

/** For example "before a commit". */
export const placeInWords = (moment: Moment, kind: RequestKind): string =>
  `${moment === 'before' ? 'before' : 'after'} ${requestKinds[kind]}`;

export const durationOf = ({ forMs }: Incident): string => (forMs === undefined ? '' : ` for ${forMs} ms`);
