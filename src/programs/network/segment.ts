/** What travels between simulated hosts: pieces of TCP connections, and how a diagram tells them (by the HTTP, WebSocket messages or commands in them). */
import { type Schema, schema } from '../../core/index.ts';
import { POSTGRES_PORT, postgresInWords } from '../databases/postgres/in-words.ts';
import { REDIS_PORT, redisInWords } from '../databases/redis/in-words.ts';
import { webSocketInWords } from './web-socket.ts';

export interface Segment {
  /** `open` and `opened` begin a connection, `end` closes one direction; these and `data` arrive once and in order. */
  readonly kind: 'open' | 'opened' | 'data' | 'end' | 'ack' | 'reset';
  /** From the side that opened the connection. */
  readonly fromOpener: boolean;
  /** Which life of the opener, and its port: together with its node they name the connection. */
  readonly life: number;
  /** Which life of the other host took it: what another one says or hears is no part of it. 0: not known yet. */
  readonly takenBy: number;
  readonly port: number;
  /** The port that was asked for. */
  readonly target: number;
  /** The number of this piece in its direction; of an `ack` the last piece that arrived. `data` with 0 is a keep-alive probe. */
  readonly number: number;
  readonly data: Uint8Array;
}

export const NOTHING = new Uint8Array(0);
const MOST_TEXT = 100;

const fields: Schema<Segment> = schema.struct<Segment>({
  kind: schema.oneOf('open', 'opened', 'data', 'end', 'ack', 'reset'),
  fromOpener: schema.bool,
  life: schema.uint,
  takenBy: schema.uint,
  port: schema.uint,
  target: schema.uint,
  number: schema.uint,
  data: schema.bytes,
});

/** The pieces of a chunked body without their lengths. */
function unchunked(body: string): string {
  let text = '';
  for (let rest = body; ; ) {
    const [line = ''] = rest.split('\r\n', 1);
    const length = Number.parseInt(line, 16);
    if (!(length > 0)) return text;
    text += rest.slice(line.length + 2, line.length + 2 + length);
    rest = rest.slice(line.length + 4 + length);
  }
}

/** `PUT /notes/1 {"text":"a"}`, `200 {}`; of what is no beginning of a message, its text. */
function httpInWords(text: string): string {
  const [, head = '', body = ''] = /^([\s\S]*?)\r\n\r\n([\s\S]*)$/.exec(text) ?? [];
  const [, method, path, status] = /^(?:([A-Z]+) (\S+) HTTP\/1\.[01]|HTTP\/1\.[01] (\d{3}))/.exec(head) ?? [];
  const said = status ?? (method === undefined ? undefined : `${method} ${path}`);
  const content = said === undefined ? text : /^transfer-encoding: *chunked/im.test(head) ? unchunked(body) : body;
  return `${said ?? '...'} ${content}`;
}

/** For example `PUT /notes/1 {"text":"a"}`, `ws {"text":"a"}`, `SET lock 1 NX`, `COMMIT`. */
function said({ data, target, fromOpener }: Segment): string {
  if (target === POSTGRES_PORT) return postgresInWords(data, fromOpener);
  const text = new TextDecoder('latin1').decode(data);
  return target === REDIS_PORT ? redisInWords(text) : (webSocketInWords(data) ?? httpInWords(text));
}

function inWords(segment: Segment): string {
  const line = said(segment)
    .replace(/[^\x20-\x7e]+/g, ' ')
    .trimEnd();
  return line.length > MOST_TEXT ? `${line.slice(0, MOST_TEXT - 3)}...` : line;
}

/** What only keeps a connection going is told as nothing: a diagram leaves it out. */
export const segments: Schema<Segment> = {
  ...fields,
  render: (segment) => (segment.kind === 'data' && segment.number > 0 ? inWords(segment) : segment.kind === 'open' ? 'connects' : ''),
};
