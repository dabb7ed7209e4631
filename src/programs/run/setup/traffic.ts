/** Watches what the processes of a setup send: which servers they use, and whether they still wait for an answer. */
import type { NodeId } from '../../../core/index.ts';
import { Invariants } from '../../../simulation/index.ts';
import type { Segment } from '../../runtime/network/segment.ts';
import type { Life } from '../../runtime/process/life.ts';

export class Traffic extends Invariants {
  readonly ports = new Set<number>();
  /** The number of connections that were opened. */
  connections = 0;
  readonly #unanswered = new Set<number>();
  #messages = 0;

  override sent(_from: NodeId, _to: NodeId, message: unknown): void {
    const { kind, fromOpener, port, target } = message as Segment;
    if (kind === 'ack') return;
    this.#messages++;
    this.ports.add(target);
    if (kind === 'open') this.connections++;
    if (kind === 'data' && fromOpener) this.#unanswered.add(port);
    else this.#unanswered.delete(port);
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
