/** One question to one Redis server or sentinel, on a connection of its own, for observers. */

import { failureCode } from '../completion.ts';
import { Deadline } from '../patience.ts';
import type { Destination } from '../tls.ts';
import { fieldsOf, type Login, Redis } from './resp.ts';

/** The fields of the answer to a command such as `INFO`, or the code of the error: `LC_TIMEOUT`, `ECONNREFUSED`, `NOAUTH` ... */
export async function askRedis(
  address: Destination,
  login: Login,
  command: readonly string[],
  timeoutMs: number,
): Promise<{ readonly [name: string]: string } | string> {
  const deadline = new Deadline(timeoutMs);
  deadline.begin();
  try {
    const redis = await Redis.connect(address, deadline.left, login);
    try {
      return fieldsOf(await redis.command(...command));
    } finally {
      redis.close();
    }
  } catch (error) {
    return failureCode(error);
  }
}
