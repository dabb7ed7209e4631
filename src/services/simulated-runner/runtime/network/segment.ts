/** What travels between simulated hosts: pieces of TCP connections. */
import { type Schema, schema } from '../../../../base/core/index.ts';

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

/** The data of a reset that stands for the FIN of a process that has exited. */
export const AFTER_EXIT = Uint8Array.of(1);

const PEER_PORTS = 30_000;

/** Where a database server takes the connections of the other members of its cluster. To them it seems to be `port`. */
export const peerPortOf = (port: number): number => port + PEER_PORTS;

export const fields: Schema<Segment> = schema.struct<Segment>({
  kind: schema.oneOf('open', 'opened', 'data', 'end', 'ack', 'reset'),
  fromOpener: schema.bool,
  life: schema.uint,
  takenBy: schema.uint,
  port: schema.uint,
  target: schema.uint,
  number: schema.uint,
  data: schema.bytes,
});

/** For one run: each connection keeps the order of its segments, and may overtake others of its link. */
export function createConnectionQueues(): (link: number, segment: unknown) => (earliestUs: number) => number {
  const lastArrivals = new Map<number, number>();
  return (link, segment) => (earliestUs) => {
    const { port, fromOpener } = segment as Segment;
    const key = link * 2 ** 32 + 2 * port + Number(fromOpener);
    const arrivalUs = Math.max(earliestUs, lastArrivals.get(key) ?? 0);
    lastArrivals.set(key, arrivalUs);
    return arrivalUs;
  };
}
