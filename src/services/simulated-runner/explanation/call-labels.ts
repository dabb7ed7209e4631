/** Names the segments of HTTP/2 in a trace by the calls in them. That needs all earlier segments of their connection. */
import { getOrCreate, type NodeId } from '../../../base/core/index.ts';
import { beginsWithPreface, ConnectionWords } from '../../wire/index.ts';
import type { Segment } from '../runtime/network/segment.ts';

interface Labelled {
  readonly words: ConnectionWords;
  /** By direction and number, for segments that are sent again. */
  readonly labels: Map<string, string>;
}

export class CallLabels {
  readonly #connections = new Map<string, Labelled>();

  /** Call it for each segment that is sent. Returns undefined for other protocols. */
  labelOf(opener: NodeId, { kind, life, port, number, fromOpener, data }: Segment): string | undefined {
    if (kind !== 'data' || number === 0) return undefined;
    const key = `${opener} ${life} ${port}`;
    if (fromOpener && !this.#connections.has(key) && beginsWithPreface(data))
      this.#connections.set(key, { words: new ConnectionWords(), labels: new Map() });
    const connection = this.#connections.get(key);
    if (connection === undefined) return undefined;
    return getOrCreate(connection.labels, `${fromOpener} ${number}`, () => connection.words.describe(data, fromOpener));
  }
}
