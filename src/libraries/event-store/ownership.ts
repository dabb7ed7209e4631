/**
 * One period in which a process owns a subscription, or a part of a shared one. It has a fencing token, which is higher than that of
 * every earlier owner, and a signal that is aborted when the claim is lost. Only the latest owner can move the checkpoint.
 */
import { capabilitiesOf, extrasOf, transactBriefly } from './capabilities.ts';
import type { Checkpoint } from './checkpoint.ts';
import { TOKENS } from './collections.ts';
import type { Engine } from './engine.ts';
import type { Recorded } from './event.ts';
import { eventId } from './event-id.ts';
import { type HistoryGuard, isIntact, type Mark } from './history.ts';

/** What a handler gets beside the event. */
export interface Delivery {
  /** The id of the event (`eventId`). A receiver can ignore an id that it has seen. */
  readonly id: string;
  /** Aborted when this process may have lost the subscription. Stop then: the event is delivered again. */
  readonly signal: AbortSignal;
  /** A fencing token, higher for each later owner. A receiver can refuse a lower one than it has seen for the event's stream. */
  readonly token: number;
}

export type Handler = (event: Recorded, delivery: Delivery) => Promise<void> | void;

export class Ownership {
  /** Aborted when the engine reports that the claim is lost. */
  readonly signal: AbortSignal;
  readonly #claim: string;
  readonly #checkpoint: Checkpoint;
  readonly #token: number;
  readonly #guard: HistoryGuard;
  /** A server that has a move of the checkpoint also has the history that was checked for it, so each mark is checked once. */
  #checked: Mark | undefined;

  private constructor(claim: string, checkpoint: Checkpoint, token: number, guard: HistoryGuard, signal: AbortSignal) {
    this.#claim = claim;
    this.#checkpoint = checkpoint;
    this.#token = token;
    this.#guard = guard;
    this.signal = signal;
  }

  /** Call it with the claim held. `guard` covers the events that are going to be delivered. Null: the claim is lost already. */
  static async begin(engine: Engine, claim: string, checkpoint: Checkpoint, guard: HistoryGuard): Promise<Ownership | null> {
    const held = capabilitiesOf(engine).heldClaim?.(claim);
    const token = await transactBriefly(engine, async (transaction) => {
      if ((await held?.isHeld(transaction)) === false) return null;
      // A fail-over or a restore may have rolled the stored token back, but not the clock.
      const next = Math.max(Number((await transaction.document(TOKENS, claim)) ?? 0) + 1, Date.now());
      await transaction.put(TOKENS, claim, next);
      return next;
    });
    return token === null ? null : new Ownership(claim, checkpoint, token, guard, held?.signal ?? new AbortController().signal);
  }

  /** Calls the handler, and moves the checkpoint from `from` to the event. False if the ownership has ended. */
  async deliver(handler: Handler, event: Recorded, from: number): Promise<boolean> {
    const { signal } = this;
    let hasSignal = false;
    const delivery: Delivery = {
      id: eventId(event),
      token: this.#token,
      get signal() {
        hasSignal = true;
        return signal;
      },
    };
    // A handler that never took the signal has done all its work, so its event counts unless there is a new owner.
    const mayHaveStopped = (): boolean => hasSignal && signal.aborted;
    try {
      await handler(event, delivery);
    } catch (error) {
      if (!mayHaveStopped()) throw error;
    }
    return !mayHaveStopped() && this.#move(from, event.position);
  }

  /** Moves the checkpoint to an event without delivering it. */
  skipTo(event: Recorded, from: number): Promise<boolean> {
    return this.#move(from, event.position);
  }

  async #move(from: number, to: number): Promise<boolean> {
    const { mark } = this.#guard;
    const hasMoved = await this.#checkpoint.move(from, to, async (transaction) => {
      if ((await transaction.document(TOKENS, this.#claim)) !== this.#token) return false;
      // An application's wrapper around an engine takes no fingerprints, although its transactions could.
      if (mark.fingerprint === undefined) return true;
      // After a fail-over other events may stand at or before the position, and would be skipped.
      return mark === this.#checked || isIntact(extrasOf(transaction), mark);
    });
    if (hasMoved) this.#checked = mark;
    return hasMoved;
  }
}
