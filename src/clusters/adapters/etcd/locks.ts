/**
 * Locks according to etcd's own recipe: a key with a lease, which only the first client can create. The revision of its
 * creation is the fencing token. The holder is not told when its lease ends. The token protects against this.
 */
import { beforehand, type Functions, failed, ok } from '../completion.ts';
import { numberSetting, type Settings } from '../settings.ts';
import type { Gateway } from './gateway.ts';

/** Returns the token, or null if another client holds the lock. */
export async function acquire(gateway: Gateway, key: string, leaseSeconds: number): Promise<number | null> {
  // A lease that may exist holds nothing.
  const lease = await beforehand(gateway.grant(leaseSeconds));
  const taken = await gateway.txn([{ key, target: 'CREATE', value: 0 }], [{ put: key, value: '', lease }]);
  return taken.succeeded ? taken.revision : null;
}

/** Returns false if the lock no longer belongs to `token`. */
export async function release(gateway: Gateway, key: string, token: number): Promise<boolean> {
  return (await gateway.txn([{ key, target: 'CREATE', value: token }], [{ delete: key }])).succeeded;
}

export function locks(gateway: Gateway, settings: Settings): Functions {
  const leaseSeconds = numberSetting(settings, 'leaseSeconds', 60);
  return {
    acquire: async ({ key }) => {
      const token = await acquire(gateway, `l/${String(key)}`, leaseSeconds);
      return token === null ? failed('HELD') : ok(token, token);
    },
    release: async ({ key, value }) => ((await release(gateway, `l/${String(key)}`, Number(value))) ? ok() : failed('NOT_HELD')),
  };
}
