/**
 * Many replicas on one subject of NATS. A stream of JetStream keeps their changes, and stands for all others: a replica sends
 * each change once, however many listen, and after days offline reads on where it stopped. From time to time a whole state
 * takes the place of the changes before it.
 */

import type { NatsConnection } from '@nats-io/transport-node';
import { checkFields, type OptionFields } from '../../base/core/index.ts';
import { type Connects, isClosedStore } from './connects.ts';
import { callSafely, logError } from './errors.ts';
import { NatsSession } from './nats-session.ts';
import { ReplicaStream } from './nats-stream.ts';
import { isRefusal } from './refusals.ts';

export interface NatsOptions {
  /** The number of messages after which one state replaces them. The default is 10,000. */
  readonly everyMessages?: number;
  /** Called when a change is refused, or the server is unavailable. */
  readonly onTrouble?: (error: Error) => void;
}

const NATS_FIELDS: OptionFields<NatsOptions> = { everyMessages: 'warn', onTrouble: 'warn' };

export interface NatsLink {
  close(): Promise<void>;
}

const RETRY_MS = 1000;
/** The pause before a new generation. It doubles while generations end at once, as in a stream too small for all states. */
const FIRST_PAUSE_MS = 50;
const MAX_PAUSE_MS = 30_000;
/** A server takes messages of 1 MB, unless it is told otherwise. */
const MAX_PAYLOAD = 1_000_000;

/** Exchanges changes with all others on the subject until it is closed, also after the server was away. It needs JetStream (`nats-server -js`). */
export function replicateOverNats(connection: NatsConnection, subject: string, store: Connects, options: NatsOptions = {}): NatsLink {
  checkFields('replicateOverNats', options, NATS_FIELDS);
  const { everyMessages = 10_000 } = options;
  const onTrouble = (error: unknown): void => callSafely(options.onTrouble ?? (isRefusal(error) ? logError : undefined), error as Error);
  let session: NatsSession | null = null;
  let wake = (): void => {};
  let isClosed = false;
  let pauseMs = FIRST_PAUSE_MS;
  /** Returns how long to wait before the next one. */
  const runSession = async (): Promise<number> => {
    const startMs = performance.now();
    try {
      const { jetstream, jetstreamManager } = await import('@nats-io/jetstream');
      const stream = new ReplicaStream(jetstream(connection), await jetstreamManager(connection), subject);
      const pieceBytes = Math.floor(0.9 * Math.min(MAX_PAYLOAD, connection.info?.max_payload ?? MAX_PAYLOAD));
      session = new NatsSession(stream, store, { everyMessages, pieceBytes, onTrouble });
      if (!isClosed) await session.run();
    } catch (error) {
      onTrouble(error);
      return RETRY_MS;
    }
    pauseMs = performance.now() - startMs > RETRY_MS ? FIRST_PAUSE_MS : Math.min(MAX_PAUSE_MS, 2 * pauseMs);
    return pauseMs;
  };
  const run = async (): Promise<void> => {
    const isOver = (): boolean => isClosed || connection.isClosed() || isClosedStore(store);
    // With a store that is closed from the start, one session runs and reports it.
    while (!isClosed && !connection.isClosed()) {
      const waitMs = await runSession();
      if (isOver()) return;
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, waitMs);
        wake = () => {
          clearTimeout(timer);
          resolve();
        };
      });
    }
  };
  const ended = run();
  return {
    async close() {
      isClosed = true;
      await session?.close();
      wake();
      await ended;
    },
  };
}
