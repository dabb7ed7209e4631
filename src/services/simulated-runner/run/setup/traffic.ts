/** Watches what the processes of a setup send: which servers they use, and whether they still wait for an answer. */
import type { NodeId } from '../../../../base/core/index.ts';
import { Invariants } from '../../../../simulator/index.ts';
import type { Segment } from '../../runtime/network/segment.ts';
import type { Life } from '../../runtime/process/life.ts';

/** The ways in which SQL lets PostgreSQL or MariaDB itself read a file, or run code that may. */
const SERVER_READS =
  /\bcopy\s[^;\0]{0,1500}\bfrom\s*(?:e?'|\$|%|program\b)|\bpg_(read_\w*file|ls_dir|stat_file)|\blo_import\b|\bfile_fdw\b|\bload_file\b|\binfile\b|\bengine\s*=?\s*connect\b|\bpl(python|perl|tcl|sh)|\blanguage\s+'?c\b/i;
/** How much of a request is searched again with the next piece. */
const OVERLAP = 2000;

export class Traffic extends Invariants {
  readonly ports = new Set<number>();
  /** The number of connections that were opened. */
  connections = 0;
  /** A server may have read a file of the host, which no log of this thread shows. */
  mayReadOnServer = false;
  /** The end of what each connection has sent. */
  readonly #tails = new Map<number, string>();
  readonly #unanswered = new Set<number>();
  #messages = 0;

  override sent(_from: NodeId, _to: NodeId, message: unknown): void {
    const { kind, fromOpener, port, target, data } = message as Segment;
    if (kind === 'ack') return;
    this.#messages++;
    this.ports.add(target);
    if (kind === 'open') this.connections++;
    if (kind === 'data' && fromOpener) this.#unanswered.add(port);
    else this.#unanswered.delete(port);
    if (kind === 'data' && fromOpener) this.#search(port, data);
  }

  #search(port: number, data: Uint8Array): void {
    const text = (this.#tails.get(port) ?? '') + Buffer.from(data).toString('latin1');
    this.mayReadOnServer ||= SERVER_READS.test(text);
    this.#tails.set(port, text.slice(-OVERLAP));
  }

  /** Their process has ended. */
  forgetRequests(): void {
    this.#unanswered.clear();
  }

  /** Resolves when nothing was sent for `quietUs`, and no answer is awaited. In the background it does not keep the process alive. */
  async quiet(life: Life, quietUs: number, isBackground = false): Promise<void> {
    for (let before = -1; before !== this.#messages || this.#unanswered.size > 0; ) {
      before = this.#messages;
      await new Promise<void>((resolve) => {
        life.schedule(quietUs, resolve).isBackground = isBackground;
      });
    }
  }
}
