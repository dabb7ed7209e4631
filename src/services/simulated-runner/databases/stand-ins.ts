/** Helpers of the stand-ins, which answer where a real server cannot run. They are frozen, because saved runs depend on their answers. */
import type { Socket } from 'node:net';
import { addressOf } from '../runtime/network/host.ts';
import { hostOf } from '../runtime/network/tcp-handle.ts';
import { current, type Life, refuse } from '../runtime/process/life.ts';

/** The node at the other end of a connection. */
function nodeBehind({ remoteAddress }: Socket): string {
  const { names } = hostOf(current() as Life);
  return [...names].find(([, id]) => addressOf(id) === remoteAddress)?.[0] ?? String(remoteAddress);
}

export const refuses =
  (database: string) =>
  (client: Socket, what: string, instead = 'do without it, or switch it off by a variable in the `env` of the program'): never => {
    throw refuse(nodeBehind(client), `${what} of ${database}`, `${instead}; or use the real ${database} (see \`npx lightcone doctor\`)`);
  };
