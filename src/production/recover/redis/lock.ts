/** The lock of a recovery at Redis: a connection with a certain name, which ends with its process. */
import { setTimeout as sleep } from 'node:timers/promises';
import { refusal } from '../situation.ts';
import { grantFor, TO_LOCK } from './rights.ts';
import { isDenied, type Server } from './server.ts';

const ATTEMPTS = 10;

/** Throws LC_RECOVERY if another process has the lock, or if this user cannot find that out. */
export async function lockAt(server: Server, work: 'recover' | 'reapply'): Promise<void> {
  const name = `lightcone-${work}`;
  try {
    await server.call('CLIENT', 'SETNAME', name);
    for (let attempt = 1; String(await server.call('CLIENT', 'LIST', 'TYPE', 'normal')).split(` name=${name} `).length > 2; attempt++) {
      if (attempt === ATTEMPTS)
        throw refusal(`another ${work === 'recover' ? 'recovery' : work} is working on ${server.node}: wait for it, or stop it`);
      await sleep(100);
    }
  } catch (error) {
    if (!isDenied(error)) throw error;
    throw refusal(`this user cannot see whether another recovery is working on ${server.node}: ${grantFor(server, TO_LOCK)}`);
  }
}
