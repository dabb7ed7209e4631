/**
 * Builds interactive transactions from etcd's single-request ones, with optimistic concurrency control. It reads the
 * keys at one revision, computes, and writes if no key has changed since then (`mod_revision`); otherwise it repeats.
 * The transactions are strictly serializable, because one that only reads is itself a single linearizable request.
 */
import type { Completion } from '../../../verdicts/workloads/index.ts';
import { beforehand, failed } from '../completion.ts';
import type { Gateway, KeyValue, Write } from './gateway.ts';

const ATTEMPTS = 20;

export type Read = ReadonlyMap<string, KeyValue>;
export interface Decided {
  readonly writes: readonly Write[];
  readonly completion: (revision: number) => Completion;
}

/** Returns `fail` with CONFLICT after too many conflicts. In that case nothing was written. */
export async function transact(
  gateway: Gateway,
  keys: readonly string[],
  decide: (read: Read) => Decided | Completion,
): Promise<Completion> {
  const distinct = [...new Set(keys)];
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const found = await beforehand(gateway.readAll(distinct));
    const read = new Map(found.flatMap(({ kvs }) => kvs.map((kv) => [kv.key, kv])));
    const decided = decide(read);
    if ('outcome' in decided) return decided;
    const revision = found[0]?.revision ?? 0;
    if (decided.writes.length === 0) return decided.completion(revision);
    const compares = distinct.map((key) => ({ key, target: 'MOD' as const, value: read.get(key)?.modRevision ?? 0 }));
    const answer = await gateway.txn(compares, decided.writes);
    if (answer.succeeded) return decided.completion(answer.revision);
  }
  return failed('CONFLICT');
}
