/** A subscription that one process handles at a time. Another process takes over when that one ends. */
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../core/index.ts';
import { Checkpoint } from './checkpoint.ts';
import { SHARED } from './collections.ts';
import type { Engine } from './engine.ts';
import type { Filter, Recorded } from './event.ts';
import { followEvents, isReplacedHistory, refuseUnknownCursor } from './pages.ts';

/** How often a process asks for a subscription that another one handles. */
export const CLAIM_MS = 500;

export interface Subscription {
  readonly name: string;
  readonly filter: Filter;
  readonly handler: (event: Recorded) => Promise<void> | void;
  readonly signal: AbortSignal;
}

async function deliverFromCheckpoint(engine: Engine, { name, filter, handler, signal }: Subscription): Promise<void> {
  const checkpoint = new Checkpoint(engine, name);
  let position = await checkpoint.position();
  if ((position as unknown) === SHARED) {
    const message = `the subscription ${name} is shared: subscribe with \`shared: true\`, or choose another name`;
    throw new LightconeError('LC_CONFLICT', message, { name });
  }
  await refuseUnknownCursor(engine, position, `the subscription ${name}`);
  const handled = await checkpoint.handledAhead();
  for await (const event of followEvents(engine, filter, position, signal)) {
    if (!handled.has(event.position)) await handler(event);
    if (!(await checkpoint.move(position, event.position)))
      throw new LightconeError('LC_CONFLICT', `the subscription ${name} also runs elsewhere, and goes on there`, { name });
    position = event.position;
  }
}

/** Handles events until the signal is aborted. After a failover it continues from the checkpoint that the new server has. */
export async function runSubscription(engine: Engine, subscription: Subscription): Promise<void> {
  const { name, signal } = subscription;
  // The parts of a shared subscription are claimed as NAME/NUMBER.
  const claim = /\/\d+$/.test(name) ? `${name}/` : name;
  for (;;) {
    while (!(await engine.claim(claim))) if (!(await sleep(CLAIM_MS, true, { signal }).catch(() => false))) return;
    try {
      return await deliverFromCheckpoint(engine, subscription);
    } catch (error) {
      if (!isReplacedHistory(error)) throw error;
    } finally {
      await engine.release(claim);
    }
  }
}
