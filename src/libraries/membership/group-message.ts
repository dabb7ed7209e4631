/** What members say to each other: about the members, and about the maps that they share. */
import { type NodeId, type Schema, schema } from '../../base/core/index.ts';
import { membersIn, type SpreadingMessage, type SwimMessage, spreadingMessages, swimMessages } from '../../protocols/gossip/index.ts';

export type GroupMessage =
  | { readonly type: 'member'; readonly message: SwimMessage }
  | { readonly type: 'map'; readonly name: string; readonly message: SpreadingMessage };

export const groupMessages: Schema<GroupMessage> = schema.union<GroupMessage>({
  member: schema.struct({ message: swimMessages }),
  map: schema.struct({ name: schema.text, message: spreadingMessages }),
});

/** The members that the receiver may send to because of this message. */
export function namedIn({ type, message }: GroupMessage): readonly NodeId[] {
  if (type === 'map') return [];
  return [...membersIn(message).map(({ id }) => id), ...(message.type === 'ask' ? [message.target] : [])];
}
