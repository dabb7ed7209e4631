/** The contract of the store's client. The same tests run against each server. */
import { afterAll, afterEach, beforeAll, beforeEach, describe } from 'vitest';
import type { Store } from '../../src/api/store.ts';
import { startStore } from '../../src/libraries/store/server/index.ts';
import { byLevel } from '../support/level.ts';
import { commandContract, configContract, moveContract } from './contract-config.ts';
import { failureContract, keysContract, readContract, watchContract } from './contract-keys.ts';
import { claimContract, electionContract, lockContract, lockLossContract } from './contract-locks.ts';
import { lacksEtcd, Scope, type Server, startEtcd } from './servers.ts';

const servers: readonly (readonly [name: string, start: () => Promise<Server>])[] = [
  ['lightcone', startStore],
  ['etcd', startEtcd],
];

describe.skipIf(lacksEtcd).each(servers)('the client on %s (needs etcd and etcdctl)', (name, start) => {
  const scope = new Scope();
  const setting = {
    scope,
    server: undefined as unknown as Server,
    store: undefined as unknown as Store,
    async another(): Promise<Server> {
      const server = await start();
      scope.defer(() => server.close());
      return server;
    },
  };
  beforeAll(async () => {
    setting.server = await start();
  });
  beforeEach(() => {
    setting.store = scope.client(setting.server.endpoints);
  });
  afterEach(() => scope.end());
  afterAll(() => setting.server.close());
  for (const part of [keysContract, watchContract, lockContract]) part(setting);
  // In CI, only our own server gets the rest.
  if (name === 'etcd' && byLevel({ test: true, all: false })) return;
  for (const part of [failureContract, readContract, lockLossContract, claimContract, electionContract]) part(setting);
  for (const part of [configContract, commandContract, moveContract]) part(setting);
});
