/** The lock of a recovery at etcd: a lease with a fixed id and no keys, so that it changes no data. */
import { setTimeout as sleep } from 'node:timers/promises';
import { FENCE_MEMBER } from '../../watch/index.ts';
import { refusal } from '../situation.ts';
import { ignoringServer } from '../step.ts';
import type { Member } from './member.ts';

const ID = FENCE_MEMBER;
const TTL_SECONDS = 3;
const RENEW_MS = 500;
/** An election gives every lease its time again, and some more. */
const PATIENCE_MS = 10_000;

/** Returns the function that releases it. Throws LC_RECOVERY if another process renews the lease. */
export async function lockAt(member: Member): Promise<() => Promise<void>> {
  const grant = (): Promise<unknown> => member.call('lease/grant', { ID, TTL: TTL_SECONDS });
  // Behind a fence no lease can be granted or ended. One that has run out counts as free, and the fence keeps other recoveries away.
  for (const deadline = performance.now() + PATIENCE_MS; (await grant().catch(ignoringServer)) === null; await sleep(RENEW_MS)) {
    if (Number((await member.call('lease/timetolive', { ID })).TTL ?? 0) <= 0) break;
    if (performance.now() > deadline) throw refusal(`another recovery is working on ${member.node}: wait for it, or stop it`);
  }
  const release = new AbortController();
  const renewing = (async (): Promise<void> => {
    while (await sleep(RENEW_MS, true, { signal: release.signal }).catch(() => false)) {
      const answer = await member.call('lease/keepalive', { ID }, 2 * RENEW_MS).catch(ignoringServer);
      if (Number(answer?.TTL ?? 0) <= 0) await grant().catch(ignoringServer);
    }
  })();
  return async () => {
    release.abort();
    await renewing;
    await member.call('lease/revoke', { ID }).catch(ignoringServer);
  };
}
