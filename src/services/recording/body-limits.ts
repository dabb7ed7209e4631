/**
 * The largest bodies that are recorded. Each value of a body is traced whenever a recording is saved or opened, so values have a limit
 * besides bytes. An uploaded file has no values. A recording that exists already is opened whatever its bodies hold.
 */
import { MEGABYTE } from '../../base/node/input-file.ts';
import { contentTypeOf, type Message, type RequestMessage, type ResponseMessage } from './entry.ts';
import { walkerOf } from './values/answer-values.ts';
import type { Visit } from './values/place.ts';
import { rewriteRequest } from './values/request-values.ts';

export const MOST_BODY_BYTES = { request: 20 * MEGABYTE, response: 10 * MEGABYTE };
export const MOST_VALUES = 100_000;
/** A walk does not visit these values of JSON, but they cost time too. */
const UNVISITED_VALUE = /[:,[]\s*(?=null|true|false|""|[[{])/g;

class TooManyValues extends Error {}

function findExceededLimit(message: Message, mostBytes: number, walk: (visit: Visit) => unknown): string | null {
  const { body, isBinary } = message;
  if (Buffer.byteLength(body, isBinary ? 'latin1' : 'utf8') > mostBytes) return `${mostBytes / MEGABYTE} MB`;
  if (body.length <= MOST_VALUES) return null;
  let count = 0;
  const countValue = (): undefined => {
    if (++count > MOST_VALUES) throw new TooManyValues();
  };
  const isJson = /^\s*[[{]/.test(body) && !contentTypeOf(message).includes('octet-stream');
  try {
    if (isJson) for (const _ of body.matchAll(UNVISITED_VALUE)) countValue();
    walk(countValue);
    return null;
  } catch (error) {
    if (error instanceof TooManyValues) return `${MOST_VALUES.toLocaleString('en-US')} values`;
    throw error;
  }
}

/** Returns the limit with its unit, such as `20 MB`, or null if the body can be recorded. */
export const limitExceededBy = (message: RequestMessage | ResponseMessage): string | null =>
  'status' in message
    ? findExceededLimit(message, MOST_BODY_BYTES.response, walkerOf(message))
    : findExceededLimit(message, MOST_BODY_BYTES.request, (visit) => rewriteRequest(message, visit));
