/** Describes the segments of an HTTP/2 connection for a diagram. Frames that only maintain the connection get an empty description. */
import { bodyInWords, errorCodeInWords, requestLineOf, statusInWords } from './call-words.ts';
import { beginsWithPreface, type CallEvent, CallReader } from './calls.ts';
import { type Frame, FrameReader, FrameType, PREFACE, readGoaway } from './frames.ts';

const OF_CALLS: ReadonlyMap<number, string> = new Map([
  [FrameType.DATA, 'DATA'],
  [FrameType.HEADERS, 'HEADERS'],
  [FrameType.RST_STREAM, 'RST_STREAM'],
]);

/** Null unless the bytes are whole frames. */
function framesIn(data: Uint8Array): readonly Frame[] | null {
  const reader = new FrameReader('server');
  const frames = reader.read(beginsWithPreface(data) ? data.subarray(PREFACE.length) : data);
  return reader.unreadLength === 0 && frames.every(({ type }) => type <= FrameType.ORIGIN) ? frames : null;
}

const goawaysIn = (frames: readonly Frame[]): readonly string[] =>
  frames
    .filter(({ type, length }) => type === FrameType.GOAWAY && length >= 8)
    .map((frame) => `GOAWAY ${errorCodeInWords(readGoaway(frame).code)}`);

/** Of a segment by itself, which does not say what its streams are about. Null if it is not HTTP/2. */
export function framesInWords(data: Uint8Array): string | null {
  const frames = framesIn(data);
  if (frames === null) return null;
  const ofCalls = frames.flatMap(({ type, streamId }) => (OF_CALLS.has(type) ? `#${streamId} ${OF_CALLS.get(type)}` : []));
  return [...ofCalls, ...goawaysIn(frames)].join('; ');
}

function eventInWords({ kind, call, data }: CallEvent, isOfClient: boolean): string {
  if (kind === 'began') return requestLineOf(call);
  if (kind === 'data') return bodyInWords(isOfClient ? call.request : call.response, data);
  const status = statusInWords(call);
  return kind === 'ended' && /^\d+$/.test(status) ? '' : status;
}

/** Describes the segments of one connection, which it has to get in their order: `#1 gRPC /shop.Orders/Place {1: "ada"}`. */
export class ConnectionWords {
  readonly #reader = new CallReader();

  describe(data: Uint8Array, isOfClient: boolean): string {
    const byStream = new Map<number, string>();
    for (const event of this.#reader[isOfClient ? 'sent' : 'received'](data)) {
      const [{ streamId }, words] = [event.call, eventInWords(event, isOfClient)];
      if (words !== '') byStream.set(streamId, `${byStream.get(streamId) ?? `#${streamId}`} ${words}`);
    }
    return [...byStream.values(), ...goawaysIn(framesIn(data) ?? [])].join('; ');
  }
}
