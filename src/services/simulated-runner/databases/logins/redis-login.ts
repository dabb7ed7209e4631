/** Turns each login of a client of Redis into one of the user `default`, which takes any password. */
import { encodeCommand, RespParser } from '../../../../clusters/adapters/index.ts';
import { withoutRedisCredentials } from '../../../wire/index.ts';
import type { AdapterLink, ClientAdapter } from '../../runtime/network/routes.ts';

/** Logins come at the start of a write. This bounds the search in a large one. */
const SEARCHED_BYTES = 4096;

export function rewriteLogins(data: Buffer): Buffer {
  if (!/\$4\r\nauth\r\n/i.test(data.toString('latin1', 0, SEARCHED_BYTES))) return data;
  const parser = new RespParser({ commandsOnly: true });
  const rewritten: Buffer[] = [];
  let unread = data.length;
  parser.push(data);
  try {
    for (let command = parser.next(); command !== undefined; command = parser.next()) {
      rewritten.push(encodeCommand(withoutRedisCredentials(command as readonly Buffer[])));
      unread = parser.unread;
    }
  } catch {
    // These bytes continue a command of an earlier write, and pass as they are.
  }
  return Buffer.concat([...rewritten, data.subarray(data.length - unread)]);
}

export const createRedisLogin = (link: AdapterLink): ClientAdapter => ({
  fromClient: (data) => link.toServer(rewriteLogins(data)),
  fromServer: (data) => link.toClient(data),
});
