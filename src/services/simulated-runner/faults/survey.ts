/** The places at which faults can be aimed: the different requests that the services send in an undisturbed run. */

import { requestKinds, type ServiceRequest } from '../../wire/index.ts';
import type { Passage } from './middlebox.ts';

export interface Place {
  readonly key: string;
  /** An instance of the service that sends it. */
  readonly node: string;
  readonly peer: string;
  readonly request: ServiceRequest;
  /** It is only sent while a process starts. */
  readonly isOfStart: boolean;
  /** A child process sends it. */
  readonly isOfChild?: boolean;
  /** How long after the start of a round it was sent, at most. */
  readonly delayMs: number;
  /** If its answers are short or long, as those of a poll: a length in between. Otherwise 0. */
  readonly longAnswerBytes: number;
}

interface Seen extends Pick<Place, 'key' | 'node' | 'peer' | 'request'> {
  isOfChild?: boolean;
  readonly timesMs: number[];
  readonly answerBytes: number[];
}

/** Ids and counters make answers differ by less. */
const LONGER_BYTES = 24;

export const placeKey = (service: string, peer: string, { kind, statement }: ServiceRequest): string =>
  `${service === 'default' ? '' : `${service} `}to ${peer}: ${statement || kind}`;

export class Survey {
  readonly #seen = new Map<string, Seen>();

  add(
    sender: { readonly service: string; readonly node: string },
    peer: string,
    { route, request, moment, answerBytes }: Passage,
    atMs: number,
  ): void {
    const key = placeKey(sender.service, peer, request);
    const seen = this.#seen.get(key) ?? { key, node: sender.node, peer, request, timesMs: [], answerBytes: [] };
    this.#seen.set(key, seen);
    if (route.opener?.process.parent) seen.isOfChild = true;
    if (moment !== 'answered') seen.timesMs.push(atMs);
    if (moment === 'after') seen.answerBytes.push(answerBytes);
  }

  /** The most promising first. `roundsMs` are the times at which the rounds of operations began. */
  places(roundsMs: readonly number[]): readonly Place[] {
    const order = Object.keys(requestKinds);
    return [...this.#seen.values()]
      .map(({ timesMs, answerBytes, ...place }): Place => {
        const delays = timesMs.flatMap((atMs) => {
          const roundMs = roundsMs.findLast((startMs) => startMs <= atMs);
          return roundMs === undefined ? [] : [atMs - roundMs];
        });
        const [shortest, longest] = [Math.min, Math.max].map((pick) => answerBytes.reduce((a, b) => pick(a, b), answerBytes[0] ?? 0)) as [
          number,
          number,
        ];
        return {
          ...place,
          isOfStart: delays.length === 0,
          delayMs: Math.ceil(delays.reduce((a, b) => Math.max(a, b), 0)),
          longAnswerBytes: longest - shortest > LONGER_BYTES ? shortest + LONGER_BYTES / 2 : 0,
        };
      })
      .sort((a, b) => order.indexOf(a.request.kind) - order.indexOf(b.request.kind));
  }
}
