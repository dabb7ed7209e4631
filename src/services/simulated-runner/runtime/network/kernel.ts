/**
 * The part of a node's TCP that outlives its processes. When a process is killed, the kernel resets its connections and refuses
 * new ones. Without power it is silent, and peers find out by keep-alive or by their next write.
 */
import type { NodeId } from '../../../../base/core/index.ts';
import type { Life } from '../process/life.ts';
import { NOTHING, type Segment } from './segment.ts';

export interface Addressed {
  readonly to: NodeId;
  readonly message: Segment;
}

/** The `number` of a reset that is repeated until it is acknowledged, as the FIN of a killed process is. */
export const ORPHANED = 1;
const FIRST_RETRY_US = 200_000;
/** Linux stops after about 100 seconds (`tcp_orphan_retries`). */
const LAST_RETRY_US = 60_000_000;

/** A segment without data that goes back on the same connection. */
export const answerTo = (segment: Segment, kind: 'ack' | 'reset', number = 0): Segment => ({
  ...segment,
  kind,
  number,
  fromOpener: !segment.fromOpener,
  data: NOTHING,
});

/** The answer to a segment of an unknown connection, or null if there is none. */
export function answerToStranger(segment: Segment): Segment | null {
  if (segment.kind === 'reset') return segment.number === ORPHANED ? answerTo(segment, 'ack') : null;
  return segment.kind === 'ack' ? null : answerTo(segment, 'reset');
}

const keyOf = (peer: NodeId, { life, port }: Segment): string => `${peer} ${life} ${port}`;

export class Kernel {
  /** The number of faults that keep the power off. */
  #outages = 0;
  readonly #orphans = new Map<string, Addressed>();

  powerOff(): void {
    this.#outages++;
    this.#orphans.clear();
  }

  powerOn(): void {
    this.#outages--;
  }

  /** Takes over the resets of a killed process's connections, and returns them for sending. */
  adopt(resets: readonly Addressed[]): readonly Addressed[] {
    const orphans = resets.map(({ to, message }) => ({ to, message: { ...message, number: ORPHANED } }));
    for (const orphan of orphans) this.#orphans.set(keyOf(orphan.to, orphan.message), orphan);
    return orphans;
  }

  /** Returns true if the segment acknowledges the reset of an orphaned connection. */
  acknowledges(from: NodeId, segment: Segment): boolean {
    return segment.kind === 'ack' && segment.number === 0 && this.#orphans.delete(keyOf(from, segment));
  }

  /** A partition may have dropped the resets. The node's next process repeats them. */
  repeatResets(life: Life, send: (to: NodeId, segment: Segment) => void, waitUs = FIRST_RETRY_US): void {
    for (const { to, message } of this.#orphans.values()) send(to, message);
    if (waitUs > LAST_RETRY_US) this.#orphans.clear();
    if (this.#orphans.size > 0) life.schedule(waitUs, () => this.repeatResets(life, send, 2 * waitUs));
  }

  /** The answer while no process runs. */
  answer(segment: Segment): Segment | null {
    return this.#outages > 0 ? null : answerToStranger(segment);
  }
}
