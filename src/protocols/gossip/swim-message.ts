/** The messages of the membership protocol. All carry news. */
import { type NodeId, type Schema, schema } from '../../base/core/index.ts';
import { type Member, memberSchema } from './member.ts';
import type { News } from './news.ts';

export type SwimMessage = { readonly news: readonly News[] } & (
  | { readonly type: 'ping'; readonly number: number }
  | { readonly type: 'ack'; readonly number: number }
  /** Asks for a ping to `target`, which did not answer the sender. */
  | { readonly type: 'ask'; readonly number: number; readonly target: NodeId }
  /** The target did not answer the indirect ping either. */
  | { readonly type: 'nack'; readonly number: number }
  | { readonly type: 'news' }
  /** The sender's whole member list. With `answer`, the receiver sends its own. */
  | { readonly type: 'state'; readonly members: readonly Member[]; readonly answer: boolean }
);

const news = schema.list(schema.struct<News>({ member: memberSchema, by: schema.uint }));
const numbered = schema.struct({ news, number: schema.uint });

export const swimMessages: Schema<SwimMessage> = schema.union<SwimMessage>({
  ping: numbered,
  ack: numbered,
  ask: schema.struct({ news, number: schema.uint, target: schema.uint }),
  nack: numbered,
  news: schema.struct({ news }),
  state: schema.struct({ news, members: schema.list(memberSchema), answer: schema.bool }),
});

/** Returns all members that a message names. */
export const membersIn = (message: SwimMessage): readonly Member[] => [
  ...message.news.map(({ member }) => member),
  ...(message.type === 'state' ? message.members : []),
];
