/** The work of a thread that has a further session. The thread gives it its own copy of the definition's modules, and its own event loop. */
import { on } from 'node:events';
import { workerData } from 'node:worker_threads';
import { member, sendErrorToPool, sendToPool } from '../../../base/node/pool-member.ts';
import { Limits } from '../limits.ts';
import type { RealProgram } from '../program.ts';
import { openRunner } from '../run/runner.ts';
import { SetupStore } from '../run/saved-setup.ts';
import { Session } from '../run/session.ts';
import type { Order, Report, SessionData } from './messages.ts';

export async function serveSession(program: RealProgram): Promise<never> {
  const { port } = member;
  const closing = new AbortController();
  const { signal } = closing;
  port.on('message', (order: Order) => order.do === 'close' && closing.abort());
  const { sharedSetup, skipsTime, quick } = workerData as SessionData;
  const setupStore = new SetupStore(sharedSetup);
  const session = new Session(program, { isFenced: true, skipsTime, quick, signal, setupStore });
  try {
    const runner = await openRunner(session);
    const limits = new Limits(session, runner);
    runner.onOutcome = limits.observe.bind(limits);
    sendToPool<Report>({ learnt: runner.learnt });
    for await (const [order] of on(port, 'message', { signal }) as AsyncIterable<[Order]>) {
      if (order.do === 'experiment') {
        runner.adopt(order.learnt);
        for (const [operation, ms] of order.settleMs ?? []) runner.states?.settleMs.set(operation, ms);
        sendToPool<Report>({ reply: await runner.reply(order.request), learnt: runner.learnt });
      } else if (order.do === 'linger') {
        await runner.linger();
        sendToPool<Report>({ limits: limits.ofSession, learnt: runner.learnt });
      }
    }
  } catch (error) {
    if (!signal.aborted) sendErrorToPool(error);
  }
  await session.close();
  await setupStore.close();
  // Ends only this thread, which a timer of the definition may keep alive.
  return process.exit();
}
