/** Splits a large response, so that encoding it neither stops the server nor needs its whole size in memory. */
import { type Field, KeyValue, type MessageType } from '../messages/index.ts';

type Fields = Record<string, unknown>;

const PIECE_BYTES = 256 * 1024;
const FIELD_BYTES = 8;

/** About the size of the encoded message. */
function weigh(type: MessageType<object>, message: object): number {
  if (type === KeyValue) return ((message as KeyValue).key?.length ?? 0) + ((message as KeyValue).value?.length ?? 0) + 6 * FIELD_BYTES;
  let bytes = 0;
  for (const field of type.fields) {
    const value = (message as Fields)[field.name];
    if (!value) continue;
    if (field.repeated) for (const item of value as unknown[]) bytes += weighValue(field, item);
    else bytes += weighValue(field, value);
  }
  return bytes;
}

function weighValue(field: Field, value: unknown): number {
  if (field.kind === 'message') return FIELD_BYTES + weigh(field.type(), value as object);
  return FIELD_BYTES + (typeof value === 'string' ? value.length : 0);
}

export interface SplitMessage {
  /** The message without its list. */
  readonly rest: object;
  readonly listName: string;
  /** Messages that have only a part of the list, in order. */
  pieces(): Generator<Fields, void>;
}

/** Null if the message has no list, or one that fits in a piece. A response has at most one long list. */
export function splitLarge(type: MessageType<object>, message: object): SplitMessage | null {
  const field = type.fields.find(({ name, repeated }) => repeated && (message as Fields)[name] !== undefined);
  if (field === undefined) return null;
  const items = (message as Fields)[field.name] as readonly unknown[];
  const pieceEnd = (start: number): number => {
    let end = start;
    for (let bytes = 0; end < items.length && bytes < PIECE_BYTES; end++) bytes += weighValue(field, items[end]);
    return end;
  };
  if (items.length < 2 || pieceEnd(0) === items.length) return null;
  return {
    rest: { ...message, [field.name]: undefined },
    listName: field.name,
    *pieces() {
      for (let start = 0, end = 0; start < items.length; start = end) {
        end = pieceEnd(start);
        yield { [field.name]: items.slice(start, end) };
      }
    },
  };
}
