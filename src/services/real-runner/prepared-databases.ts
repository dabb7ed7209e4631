/**
 * Temporary databases with their `setup`, for services that the caller starts itself. A thread relays their connections, because a
 * function of `setup` may block the caller's thread while a client such as `psql` runs.
 */
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import type { Socket } from 'node:net';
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
  const ports = order.databases.flatMap((database) => database.ports);
  const sockets: Socket[] = [];
  const noteSocket = (message: unknown): void => void sockets.push((message as { readonly socket: Socket }).socket);
  const stop = (): Promise<unknown> => {
    // A client that a step has left open would report the end of its server as an uncaught error.
    for (const socket of sockets) if (ports.includes(socket.remotePort ?? 0)) socket.removeAllListeners().destroy();
    return thread.stop();
  };
  subscribe('net.client.socket', noteSocket);
  try {
    for (;;) {
      const next = await abortable(thread.receive(), signal);
      if (next === 'ready') return stop;
      if (next === null) throw new LightconeError('LC_BUG', 'the thread of the databases has ended during `setup`');
      void runStep(next).then(
        () => thread.send({}),
        (error: unknown) => thread.send({ failure: error instanceof Error ? error.message : String(error) }),
      );
    }
  } catch (error) {
    await stop();
    throw signal.aborted ? new LightconeError('LC_INTERRUPTED', 'interrupted during `setup`') : error;
  } finally {
    unsubscribe('net.client.socket', noteSocket);
  }
}
