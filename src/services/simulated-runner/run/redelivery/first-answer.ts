/**
 * A repetition that is sent together with its original may overtake it. The original is then the duplicate, and gets a 409 or the like.
 * Both have the same bytes, so their answers can be exchanged: the operation gets the answer of the one that was handled.
 */
import { HttpMessage } from '../../../wire/index.ts';
import type { End } from '../../runtime/network/connection.ts';
import { hostOf } from '../../runtime/network/tcp-handle.ts';
import type { Life } from '../../runtime/process/life.ts';
import type { Delivery } from './repeater.ts';
import type { SentRequest } from './sent-requests.ts';

const SAYS_DUPLICATE = /\bdupe?\b|duplicate|dedup|already|replay|repeat|ignored|skipped|\bseen\b|\bstale\b|in.?progress/i;
const NEGATED_FIELD = /"\w+": ?(false|null|0)\b/g;
const LONGEST_BODY = 2000;

const isRefusal = ({ status }: HttpMessage): boolean => (status ?? 0) >= 400;

/** The lower, the surer it is that the service has handled this delivery, and not the other one. */
function rankOf(response: HttpMessage): number {
  if (isRefusal(response)) return 3;
  if (SAYS_DUPLICATE.test(response.body.slice(0, LONGEST_BODY).replace(NEGATED_FIELD, ''))) return 2;
  return response.status === 201 || response.status === 202 ? 0 : 1;
}

/** Call it within the process, before the response to `original` arrives. That response waits at most `limitMs` for the repetition's. */
export function giveAnswerOfFirstHandled(life: Life, original: SentRequest, repetition: Promise<Delivery>, limitMs: number): void {
  const connection = hostOf(life).connectionFrom(original.route.port);
  const client = connection?.end;
  if (connection === undefined || client === undefined || client === null) return;
  const own = new HttpMessage(original.message);
  const pieces: Uint8Array[] = [];
  let other: HttpMessage | null = null;
  let endConnection: (() => void) | null = null;
  const release = (): void => {
    if (connection.end !== interceptor) return;
    connection.end = client;
    const better = own.isComplete && other?.isComplete === true && rankOf(other) < rankOf(own) ? other : null;
    for (const piece of better === null ? pieces : [Buffer.from(better.raw, 'latin1')]) client.arrived(piece);
    endConnection?.();
  };
  const mayBeDuplicate = (): boolean => own.isComplete && rankOf(own) >= 2;
  const ended = (tellClient: () => void): void => {
    endConnection ??= tellClient;
    if (!mayBeDuplicate()) release();
  };
  const interceptor: End = {
    opened: () => client.opened(),
    hasRef: () => client.hasRef?.() !== false,
    lost: (why) => ended(() => client.lost(why)),
    arrived(data) {
      if (data === null) return ended(() => client.arrived(null));
      if (pieces.push(data) === 1) life.schedule(limitMs * 1000, release);
      own.add(data);
      const waits = own.isComplete ? other === null && mayBeDuplicate() : isRefusal(own);
      if (!waits) release();
    },
  };
  connection.end = interceptor;
  void repetition.then(({ response }) => {
    other = response;
    if (own.isComplete) life.schedule(0, release);
  });
}
