/**
 * The field `clientServers`. NATS is watched at its monitoring ports, but a canary needs the ports for clients. The servers
 * announce them, yet only addresses from the configuration may be contacted.
 */
import { LightconeError } from '../../../../base/core/index.ts';
import { natsClientForm, serversAt } from '../../../../clusters/adapters/index.ts';
import type { JsonSchema } from '../../../../verdicts/scenario/index.ts';
import { text } from '../../configuration/secret.ts';
import type { Access, Asking } from '../watched-system.ts';

export const clientServersSchema: JsonSchema = {
  type: 'array',
  description: 'nats, for the canary: the address for clients of each of `servers`, in the same order, as nats://USER@HOST:PORT',
  items: text('an address'),
};

/** Each keeps the name under which it is watched. Throws LC_USAGE. */
export function clientServersOf(addresses: readonly string[], watched: Asking['servers'], access: Access): Asking['servers'] {
  if (addresses.length !== watched.length) {
    const counts = `${watched.length}, not ${addresses.length}`;
    throw new LightconeError('LC_USAGE', `a canary in NATS needs each server's address for clients, as nats://HOST:4222 (${counts})`);
  }
  return serversAt(addresses, natsClientForm, access).map((server, i) => ({ ...server, node: watched[i]?.node ?? server.node }));
}
