/**
 * Session guarantees (Terry et al. 1994). A client carries a token from request to request and from region to region. It
 * tells what the client has seen and written, and a region serves a request once it has what the guarantees need.
 */
import type { Value } from '../../base/core/index.ts';
import { merged, nothing, type Vector } from './vector.ts';

export const guarantees = ['read-your-writes', 'monotonic-reads', 'monotonic-writes', 'writes-follow-reads'] as const;
export type Guarantee = (typeof guarantees)[number];

/** The state of a session. Its size depends only on the number of regions. */
export interface SessionToken {
  /** What the regions had when they answered reads. */
  readonly seen: Vector;
  /** The newest writes of the client, by region. */
  readonly wrote: Vector;
}

export interface Session {
  readonly token: SessionToken;
  readonly guarantees: readonly Guarantee[];
}

const isVector = (value: unknown, regions: number): boolean =>
  Array.isArray(value) && value.length === regions && value.every((count) => Number.isSafeInteger(count) && count >= 0);

/** Reads the fields `token` and `guarantees` of a request. Returns a sentence if they are wrong. Without a token a session begins. */
export function sessionOf(op: { readonly [name: string]: Value }, regions: number): Session | string {
  const { token = { seen: nothing(regions), wrote: nothing(regions) }, guarantees: chosen = guarantees } = op;
  const { seen, wrote } = (token ?? {}) as { readonly seen?: Value; readonly wrote?: Value };
  if (!isVector(seen, regions) || !isVector(wrote, regions))
    return `the token ${JSON.stringify(token)} is not from these ${regions} regions: send the one of the last answer, or none`;
  const unknown = Array.isArray(chosen) ? chosen.find((name) => !(guarantees as readonly Value[]).includes(name)) : chosen;
  if (unknown !== undefined) return `there is no guarantee ${JSON.stringify(unknown)}: choose from ${guarantees.join(', ')}`;
  return { token: { seen, wrote } as unknown as SessionToken, guarantees: chosen as unknown as readonly Guarantee[] };
}

/** What a region must have before it serves this request. */
export function neededBy({ token, guarantees: chosen }: Session, writes: boolean): Vector {
  const own: Guarantee = writes ? 'monotonic-writes' : 'read-your-writes';
  const others: Guarantee = writes ? 'writes-follow-reads' : 'monotonic-reads';
  const none = nothing(token.seen.length);
  return merged(chosen.includes(own) ? token.wrote : none, chosen.includes(others) ? token.seen : none);
}
