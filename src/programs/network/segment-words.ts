/** How a diagram tells segments: by the HTTP, WebSocket messages or commands in them. */
import type { Schema } from '../../core/index.ts';
import { databases } from '../databases/databases.ts';
import { fields, type Segment } from './segment.ts';
import { webSocketInWords } from './web-socket.ts';

const MOST_TEXT = 100;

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
  const database = Object.values(databases).find(({ port }) => port === target);
  return database?.describe(data, fromOpener) ?? webSocketInWords(data) ?? httpInWords(new TextDecoder('latin1').decode(data));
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
