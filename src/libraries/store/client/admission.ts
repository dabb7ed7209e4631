/** Limits the requests that a client has under way. A burst waits here, where it does not delay the renewals of leases. */
import { onAbort } from './signals.ts';

const MAX_UNDER_WAY = 256;

export class Admission {
  #underWay = 0;
  /** By tickets, which are served in order. */
  readonly #waiting = new Map<number, () => void>();
  #issued = 0;
  #served = 0;

  /** Takes a place if one is free. */
  tryEnter(): boolean {
    if (this.#underWay >= MAX_UNDER_WAY) return false;
    this.#underWay++;
    return true;
  }

  /** Waits for the place of a request that leaves. False if the signal aborts first. */
  wait(signal: AbortSignal): Promise<boolean> {
    return new Promise((resolve) => {
      const ticket = this.#issued++;
      this.#waiting.set(ticket, () => {
        removeListener();
        resolve(true);
      });
      const removeListener = onAbort(signal, () => {
        this.#waiting.delete(ticket);
        resolve(false);
      });
    });
  }

  leave(): void {
    while (this.#served < this.#issued) {
      const enter = this.#waiting.get(this.#served);
      if (this.#waiting.delete(this.#served++)) return enter?.();
    }
    this.#underWay--;
  }
}
