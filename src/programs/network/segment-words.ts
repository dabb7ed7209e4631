/** How a diagram tells segments: by the HTTP, WebSocket messages or commands in them. */
import type { Schema } from '../../core/index.ts';
import { databases } from '../databases/databases.ts';
import { httpInWords } from '../explanation/http-decoder.ts';
import { fields, type Segment } from './segment.ts';
import { webSocketInWords } from './web-socket.ts';

const MOST_TEXT = 100;

/** For example `PUT /notes/1 {"text":"a"}`, `ws {"text":"a"}`, `SET lock 1 NX`, `COMMIT`. */
function said({ data, target, fromOpener }: Segment): string {
  const database = Object.values(databases).find(({ port }) => port === target);
  const text = new TextDecoder('latin1').decode(data);
  return database?.describe(data, fromOpener) ?? webSocketInWords(data) ?? httpInWords(text) ?? `... ${text}`;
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
