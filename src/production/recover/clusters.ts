/** The systems that can be recovered, by the scheme of an address. */

import { LightconeError } from '../../base/core/index.ts';
import type { Access } from '../watch/index.ts';
import type { HostCommands } from './host-commands.ts';
import type { SavedRecoveryActions } from './saved-recovery.ts';
import type { RecoverableCluster } from './step.ts';

export interface ClusterOptions extends Access {
  /** How long a server may take to answer a short question. */
  readonly timeoutMs: number;
  /** A person states that a full copy of each loser exists elsewhere. */
  readonly hasCopy: boolean;
  /** A person states that the servers were one cluster, although they do not show it. */
  readonly isSameCluster: boolean;
  /** The start of the run id of a Redis winner whose restart a person accepts. */
  readonly acceptedRestart?: string | undefined;
  /** The commands of `--hosts`, on which some obstacles depend. */
  readonly hosts?: HostCommands;
  /** A person stores the new roles of Redis servers that cannot rewrite a configuration file. */
  readonly hasManualRoles?: boolean;
  /** A person states that the writes in a Redis save of format 1 were acknowledged. */
  readonly isAcknowledged?: boolean;
  /** The paths of the TLS files by `ca`, `cert` and `key`, for printed commands. */
  readonly tlsFiles?: { readonly [name: string]: string };
}

type Open = (addresses: readonly string[], options: ClusterOptions) => RecoverableCluster;

const systems: readonly (readonly [schemes: RegExp, load: () => Promise<Open>])[] = [
  [/^(postgres|postgresql|patroni):/, async () => (await import('./postgres/cluster.ts')).openPostgresCluster],
  [/^rediss?(-sentinel)?:/, async () => (await import('./redis/cluster.ts')).openRedisCluster],
  [/^https?:/, async () => (await import('./etcd/cluster.ts')).openEtcdCluster],
];

export const recoverableForms =
  'postgres://USER@HOST:PORT (and patroni://HOST:PORT), redis://HOST:PORT (and redis-sentinel://HOST:PORT/NAME), or http://HOST:PORT for etcd';

/** Contacts nothing yet. Throws LC_USAGE and LC_FILE; no message repeats an address. */
export async function openCluster(addresses: readonly string[], options: ClusterOptions): Promise<RecoverableCluster> {
  const load = systems.find(([schemes]) => schemes.test(addresses[0] ?? ''))?.[1];
  if (load === undefined)
    throw new LightconeError('LC_USAGE', `address 1 names no system that can be recovered: write ${recoverableForms}`);
  return (await load())(addresses, options);
}

/** By the name of the system in a plan. */
export const savedRecoveryActions: { readonly [system: string]: SavedRecoveryActions } = {
  postgres: {
    reapply: async (request) => (await import('./postgres/reapply/reapply.ts')).reapplyPostgres(request),
    openCopy: async (request) => (await import('./postgres/copy/open-copy.ts')).openCopy(request),
  },

  redis: {
    reapply: async (request) => (await import('./redis/reapply.ts')).reapplyRedis(request),
    openCopy: async (request) => (await import('./redis/open-copy.ts')).openRedisCopy(request),
  },

  etcd: { openCopy: async (request) => (await import('./etcd/open-copy.ts')).openEtcdCopy(request) },
};
