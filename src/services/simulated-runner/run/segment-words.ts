/** How a diagram tells segments: by the HTTP, WebSocket messages or commands in them. */

import type { Schema } from '../../../base/core/index.ts';
import { framesInWords, readHttpMessage, webSocketInWords } from '../../wire/index.ts';
import { databaseAtPort } from '../databases/databases.ts';
import type { Replication } from '../databases/replication.ts';
import { fields, peerPortOf, type Segment } from '../runtime/network/segment.ts';

const MOST_TEXT = 100;

/** Undefined unless the segment goes between two members of a cluster. */
const replicationOf = ({ target }: Segment): Replication | undefined => databaseAtPort(target - peerPortOf(0))?.replication;

/** What follows the end of a request is shown too, such as a body without a stated length. */
function httpInWords(data: Uint8Array, text: string): string | null {
  const request = readHttpMessage(data, 'request');
  if (request.line !== '') return `${request.line} ${request.body}${text.slice(request.raw.length)}`;
  const { line, body } = readHttpMessage(data, 'response');
  return line === '' ? null : `${line} ${body}`;
}

/** For example `PUT /notes/1 {"text":"a"}`, `ws {"text":"a"}`, `SET lock 1 NX`, `COMMIT`. */
function said(segment: Segment): string {
  const { data, target, fromOpener } = segment;
  const database = replicationOf(segment) ?? databaseAtPort(target);
  const text = new TextDecoder('latin1').decode(data);
  return database?.describe(data, fromOpener) ?? webSocketInWords(data) ?? httpInWords(data, text) ?? framesInWords(data) ?? `... ${text}`;
}

function inWords(segment: Segment): string {
  const line = said(segment)
    .replace(/[^\x20-\x7e]+/g, ' ')
    .trimEnd();
  return line.length > MOST_TEXT ? `${line.slice(0, MOST_TEXT - 3)}...` : line;
}

/** The data of the segment that was written last, if it was left out. The simulator reads each segment right after it has written it. */
let leftOut = new Uint8Array(0) as Uint8Array;

/**
 * What only keeps a connection going is told as nothing: a diagram leaves it out. The hash of a run covers what is written. Of a
 * replication stream that is only the length, because it holds the id and the date of this machine's `initdb`, or Redis's memory use.
 */
export const segments: Schema<Segment> = {
  ...fields,
  write(writer, segment) {
    if (replicationOf(segment) === undefined) return fields.write(writer, segment);
    leftOut = segment.data;
    fields.write(writer, { ...segment, data: Buffer.from(String(leftOut.length)) });
  },
  read(reader) {
    const segment = fields.read(reader);
    return replicationOf(segment) === undefined ? segment : { ...segment, data: leftOut };
  },
  render: (segment) => (segment.kind === 'data' && segment.number > 0 ? inWords(segment) : segment.kind === 'open' ? 'connects' : ''),
};
