/**
 * Temporary databases with their `setup`, for services that the caller starts itself. A thread relays their connections, because a
 * function of `setup` may block the caller's thread while a client such as `psql` runs.
 */
import { LightconeError } from '../../base/core/index.ts';
import { ThreadPool } from '../../base/node/thread-pool.ts';
import type { DatabasesOrder, DatabasesRequest } from './databases-thread.ts';
import { abortable } from './run/waiting.ts';

const SCRIPT = new URL(`./databases-thread${import.meta.url.endsWith('.ts') ? '.ts' : '.js'}`, import.meta.url);

/** `runStep` runs the steps without a command. Resolves with the function that ends the servers. Rejects with LC_ENVIRONMENT or LC_FILE. */
export async function prepareDatabases(
  order: DatabasesOrder,
  runStep: (index: number) => Promise<void>,
  signal: AbortSignal,
): Promise<() => Promise<unknown>> {
  const thread = new ThreadPool<DatabasesRequest, number | 'ready'>({ script: SCRIPT, data: { order }, stopRequest: 'stop' }).start();
  try {
    for (;;) {
      const next = await abortable(thread.receive(), signal);
      if (next === 'ready') return thread.stop;
      if (next === null) throw new LightconeError('LC_BUG', 'the thread of the databases has ended during `setup`');
      void runStep(next).then(
        () => thread.send({}),
        (error: unknown) => thread.send({ failure: error instanceof Error ? error.message : String(error) }),
      );
    }
  } catch (error) {
    await thread.stop();
    throw error;
  }
}
