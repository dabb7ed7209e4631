/** A subscription that one process handles at a time. Another process takes over when that one ends. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../base/core/index.ts';
import { capabilitiesOf } from './capabilities.ts';
import { Checkpoint } from './checkpoint.ts';
import { SHARED } from './collections.ts';
import type { Engine } from './engine.ts';
import type { Filter } from './event.ts';
import { HistoryGuard, isReplacedHistory } from './history.ts';
import { Lifetime } from './lifetime.ts';
import { type Handler, Ownership } from './ownership.ts';
import { followEvents, refuseUnknownCursor } from './pages.ts';

/** How often a process asks for a subscription that another one handles. */
export const CLAIM_MS = 500;

export interface Subscription {
  readonly name: string;
  readonly filter: Filter;
  readonly handler: Handler;
  readonly signal: AbortSignal;
  /** Tells the application if the store has lost events that were delivered. It may throw. */
  readonly reportLostEvents: () => Promise<void>;
}

/** Returns when the signal is aborted or the ownership has ended. */
async function deliverFromCheckpoint(engine: Engine, claim: string, subscription: Subscription): Promise<void> {
  const { name, filter, handler, signal } = subscription;
  const checkpoint = new Checkpoint(engine, name);
  const guard = new HistoryGuard(engine);
  const ownership = await Ownership.begin(engine, claim, checkpoint, guard);
  if (ownership === null) return;
  await subscription.reportLostEvents();
  let position = await checkpoint.position();
  if ((position as unknown) === SHARED) {
    const message = `the subscription ${name} is shared: subscribe with \`shared: true\`, or choose another name`;
    throw new LightconeError('LC_CONFLICT', message, { name });
  }
  await refuseUnknownCursor(engine, position, `the subscription ${name}`);
  const handled = await checkpoint.handledAhead();
  const lifetime = new Lifetime(signal, ownership.signal);
  try {
    for await (const event of followEvents(engine, filter, position, lifetime.signal, guard)) {
      if (await (handled.has(event.position) ? ownership.skipTo(event, position) : ownership.deliver(handler, event, position)))
        position = event.position;
      else if (capabilitiesOf(engine).heldClaim !== undefined) return;
      // This engine's claims cannot be lost, so taking the claim again would not settle who goes on.
      else throw new LightconeError('LC_CONFLICT', `the subscription ${name} also runs elsewhere, and goes on there`, { name });
    }
  } finally {
    lifetime.end();
  }
}

/** Handles events until the signal is aborted. After it has lost the claim, it waits for it like any other process. */
export async function runSubscription(engine: Engine, subscription: Subscription): Promise<void> {
  const { name, signal } = subscription;
  // The parts of a shared subscription are claimed as NAME/NUMBER.
  const claim = /\/\d+$/.test(name) ? `${name}/` : name;
  do {
    // Another process may keep the claim from now on.
    await subscription.reportLostEvents();
    while (!(await engine.claim(claim))) if (!(await sleep(CLAIM_MS, true, { signal }).catch(() => false))) return;
    try {
      await deliverFromCheckpoint(engine, claim, subscription);
    } catch (error) {
      if (!isReplacedHistory(error)) throw error;
    } finally {
      await engine.release(claim);
    }
  } while (!signal.aborted);
}
