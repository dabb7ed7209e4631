/**
 * What is said about a member. Only the member itself raises its incarnation, so a newer incarnation is its own word and
 * beats what others say. It starts with the time of its start in milliseconds: after a restart, even of all members at once,
 * it is newer than everything that is remembered.
 */
import { type NodeId, type Schema, schema, type Value } from '../../base/core/index.ts';

export const statuses = ['alive', 'suspect', 'dead', 'left'] as const;
export type Status = (typeof statuses)[number];

export interface Member {
  readonly id: NodeId;
  readonly incarnation: number;
  readonly status: Status;
  /** The tags that the member announces, such as its name and services. */
  readonly tags: Value;
}

export const memberSchema: Schema<Member> = schema.struct<Member>({
  id: schema.uint,
  incarnation: schema.uint,
  status: schema.oneOf(...statuses),
  tags: schema.value,
});

/** Returns whether `a` replaces `b`. The newer incarnation wins. Within one incarnation the worse status wins (SWIM 4.2). */
export function replaces(a: Member, b: Member): boolean {
  if (a.incarnation !== b.incarnation) return a.incarnation > b.incarnation;
  return statuses.indexOf(a.status) > statuses.indexOf(b.status);
}

export const isPresent = ({ status }: Member): boolean => status === 'alive' || status === 'suspect';
