/**
 * One end of a TCP connection over links that lose, copy and reorder: every piece arrives once and in order, or the
 * connection is lost. A piece that is not acknowledged is sent again, ever more slowly, as Linux does (RFC 6298).
 */
import type { NodeId } from '../../../../base/core/index.ts';
import type { Life, Scheduled } from '../process/life.ts';
import { NOTHING, type Segment } from './segment.ts';

/** The program's side of a connection. */
export interface End {
  opened(): void;
  /** Null: the other side has no more to say. */
  arrived(data: Uint8Array | null): void;
  lost(why: 'refused' | 'reset' | 'timeout'): void;
  /** False after `unref`. */
  hasRef?(): boolean;
}

const RESEND_US = 200_000;
const REOPEN_US = 1_000_000;
const LONGEST_US = 120_000_000;
/** After six tries to open a connection Linux gives up. */
const PATIENCE_US = 64_000_000;

/** Linux gives an open connection up after so many retransmissions, about 15 minutes (`tcp_retries2`). */
const RETRIES = 15;
/** Node.js sends ten keep-alive probes, one a second. */
const PROBE_US = 1_000_000;
const PROBES = 10;

export type Name = Pick<Segment, 'fromOpener' | 'life' | 'takenBy' | 'port' | 'target'>;

export class Connection {
  readonly peer: NodeId;
  /** The listener that hears of it: set before anything can arrive. */
  end: End | null = null;
  readonly #life: Life;
  #name: Name;
  readonly #send: (to: NodeId, segment: Segment) => void;
  readonly #over: () => void;
  #open: boolean;
  /** The program has closed its side. */
  #closed = false;
  #hasPeerEnded = false;
  #sent = 0;
  #unacknowledged: Segment[] = [];
  #arrived = 0;
  readonly #early = new Map<number, Segment>();
  #resend: Scheduled | null = null;
  #waitUs: number;
  #retries = 0;
  /** The silence after which keep-alive probes begin. Null: keep-alive is off. */
  #idleUs: number | null = null;
  #heardUs = 0;
  #probe: Scheduled | null = null;

  /** `name`: as this side sends it. `over`: there is nothing left to be said or heard. */
  constructor(life: Life, peer: NodeId, name: Name, send: (to: NodeId, segment: Segment) => void, over: () => void) {
    this.#life = life;
    this.peer = peer;
    this.#name = name;
    this.#send = send;
    this.#over = over;
    this.#open = !name.fromOpener;
    this.#waitUs = this.#open ? RESEND_US : REOPEN_US;
  }

  say(kind: 'open' | 'opened' | 'data' | 'end', data: Uint8Array = NOTHING): void {
    const segment = { ...this.#name, kind, number: ++this.#sent, data };
    this.#unacknowledged.push(segment);
    this.#send(this.peer, segment);
    this.#watch();
  }

  get keepsProcessAlive(): boolean {
    return this.#unacknowledged.length > 0 || (!this.#closed && this.end?.hasRef?.() !== false);
  }

  /** The segment that resets this connection. */
  get resetSegment(): Segment {
    return { ...this.#name, kind: 'reset', number: 0, data: NOTHING };
  }

  /** Resets both ends, as a firewall does. */
  abort(): void {
    this.#tell('reset', 0);
    this.#lose(this.#open ? 'reset' : 'refused');
  }

  /** The program reads the end of the stream, and the peer gets a reset, as from a proxy that closes the connection. */
  closeByProxy(): void {
    if (!this.#open) return this.abort();
    this.#tell('reset', 0);
    this.#early.clear();
    this.#acknowledged(this.#sent);
    this.#hearEnd();
  }

  /** Sends one keep-alive probe. A peer that no longer knows the connection resets it. */
  probe(): void {
    if (this.#open) this.#tell('data', 0);
  }

  /** Probes the peer after `idleUs` of silence, and gives the connection up if it does not answer. Null turns that off. */
  keepAlive(idleUs: number | null): void {
    if (this.#probe !== null) this.#probe.run = null;
    this.#idleUs = idleUs;
    this.#heardUs = this.#life.nowUs;
    if (idleUs !== null) this.#probeAfter(idleUs, 0);
  }

  #probeAfter(delayUs: number, unanswered: number): void {
    this.#probe = this.#life.schedule(delayUs, () => {
      const idleUs = this.#idleUs as number;
      const leftUs = this.#heardUs + idleUs - this.#life.nowUs;
      if (leftUs > 0) return this.#probeAfter(leftUs, 0);
      // Retransmission watches a connection with data in flight.
      if (this.#unacknowledged.length > 0) return this.#probeAfter(idleUs, 0);
      if (unanswered === PROBES) return this.#lose('timeout');
      this.#tell('data', 0);
      this.#probeAfter(PROBE_US, unanswered + 1);
    });
    this.#probe.isBackground = true;
  }

  /** The program closes it; `reset`: at once, with whatever was under way. */
  close(reset: boolean, ended: boolean): void {
    if (this.#closed) return;
    this.#closed = true;
    if (reset || !this.#open) {
      this.#tell('reset', 0);
      this.#finish();
    } else if (!ended) this.say('end');
    else if (this.#unacknowledged.length === 0) this.#finish();
  }

  receive(segment: Segment): void {
    const { kind, takenBy } = segment;
    this.#heardUs = this.#life.nowUs;
    if (this.#open && this.#name.fromOpener && takenBy !== this.#name.takenBy) {
      // A late copy of the first piece reached the host after it had started again.
      if (kind !== 'reset') this.#send(this.peer, { ...this.#name, takenBy, kind: 'reset', number: 0, data: NOTHING });
    } else if (kind === 'ack') this.#acknowledged(segment.number);
    else if (kind === 'reset' && segment.data.length > 0 && this.#open && this.#unacknowledged.length === 0) this.#hearEnd();
    else if (kind === 'reset') this.#lose(this.#open ? 'reset' : 'refused');
    else {
      if (segment.number > this.#arrived) this.#early.set(segment.number, segment);
      for (;;) {
        const next = this.#early.get(this.#arrived + 1);
        if (next === undefined) break;
        this.#early.delete(++this.#arrived);
        if (this.#closed && next.kind === 'data') {
          // Nobody will read it: the other side has to know.
          this.#tell('reset', 0);
          this.#finish();
          return;
        }
        this.#hear(next);
      }
      this.#tell('ack', this.#arrived);
    }
  }

  #hear({ kind, data, takenBy }: Segment): void {
    if (kind === 'opened') {
      this.#open = true;
      this.#name = { ...this.#name, takenBy };
      this.#acknowledged(1);
      this.end?.opened();
    } else if (kind === 'end') this.#hearEnd();
    else if (kind !== 'open' && !this.#closed) this.end?.arrived(data);
  }

  #hearEnd(): void {
    if (!this.#closed && !this.#hasPeerEnded) this.end?.arrived(null);
    this.#hasPeerEnded = true;
  }

  #acknowledged(number: number): void {
    // Only `opened` says that somebody has taken it.
    if (!this.#open) return;
    const left = this.#unacknowledged.filter((segment) => segment.number > number);
    if (left.length === this.#unacknowledged.length) return;
    this.#unacknowledged = left;
    this.#waitUs = RESEND_US;
    this.#retries = 0;
    this.#unwatch();
    if (left.length > 0) this.#watch();
    else if (this.#closed) this.#finish();
  }

  #tell(kind: 'ack' | 'reset' | 'data', number: number): void {
    this.#send(this.peer, { ...this.#name, kind, number, data: NOTHING });
  }

  #watch(): void {
    this.#resend ??= this.#life.schedule(this.#waitUs, () => {
      this.#resend = null;
      if (!this.#open && this.#waitUs >= PATIENCE_US) return this.#lose('timeout');
      if (++this.#retries > RETRIES) return this.#lose('timeout');
      this.#waitUs = Math.min(LONGEST_US, 2 * this.#waitUs);
      for (const segment of this.#unacknowledged) this.#send(this.peer, segment);
      this.#watch();
    });
  }

  #unwatch(): void {
    if (this.#resend !== null) this.#resend.run = null;
    this.#resend = null;
  }

  #lose(why: 'refused' | 'reset' | 'timeout'): void {
    this.#finish();
    if (!this.#closed) this.end?.lost(why);
  }

  #finish(): void {
    this.keepAlive(null);
    this.#unwatch();
    this.#unacknowledged = [];
    this.#over();
  }
}
