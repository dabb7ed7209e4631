/** The systems that can be watched. Each has a folder here, and a line in this table. */
import { LightconeError } from '../../../base/core/index.ts';
import { etcd } from './etcd/system.ts';
import { json } from './json/system.ts';
import { mongodb } from './mongodb/system.ts';
import { mysql } from './mysql/system.ts';
import { nats } from './nats/system.ts';
import { patroni } from './patroni/system.ts';
import { postgres } from './postgres/system.ts';
import { rabbitmq } from './rabbitmq/system.ts';
import { redis } from './redis/system.ts';
import type { SystemDefinition, WatchedSystem } from './watched-system.ts';
import { zookeeper } from './zookeeper/system.ts';

/** In the order of the help. */
export const watchedSystems: readonly SystemDefinition[] = [
  postgres,
  mysql,
  mongodb,
  etcd,
  redis,
  zookeeper,
  nats,
  rabbitmq,
  patroni,
  json,
];

/** One line for each system, for the help. */
export const addressForms: readonly string[] = watchedSystems
  .filter(({ needsConfiguration }) => needsConfiguration !== true)
  .map(({ name, form }) => (form.startsWith(name) ? form : `${form} (${name})`));

/** Like `watchedSystem`, with the features that are not public. */
export function systemAt([first = '']: readonly string[]): SystemDefinition {
  const scheme = /^([a-z+-]+):/.exec(first)?.[1] ?? '';
  const system = watchedSystems.find(({ schemes }) => schemes.includes(scheme));
  if (system !== undefined) return system;
  throw new LightconeError('LC_USAGE', `address 1 names no system that can be watched: write ${addressForms.join(', ')}`);
}

/**
 * Returns the system of the first address. All addresses must be of one system. Throws LC_USAGE; the message does not repeat the
 * address.
 */
export function watchedSystem(addresses: readonly string[]): WatchedSystem {
  return systemAt(addresses);
}
