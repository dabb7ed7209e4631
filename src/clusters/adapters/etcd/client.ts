/**
 * The operations of etcd's clients, by workload. Reads are linearizable, unless the scenario's `readMode` is
 * `serializable`: then the node answers from its local state. Revisions are those of etcd.
 */
import type { Value } from '../../../base/core/index.ts';
import type { Operation } from '../../../verdicts/workloads/index.ts';
import { Broken, beforehand, type Functions, failed, ok, type Perform, unknown } from '../completion.ts';
import { deadlineClient } from '../deadline-client.ts';
import { jsonAnswer } from '../json-answer.ts';
import { Deadline } from '../patience.ts';
import { choiceSetting, type Settings } from '../settings.ts';
import type { ClientOptions, SystemClient } from '../system.ts';
import type { Destination } from '../tls.ts';
import { type Access, Gateway, type KeyValue } from './gateway.ts';
import { guardedCounter } from './guarded-counter.ts';
import { locks } from './locks.ts';
import { bank, counter, transactions } from './transactions.ts';
import { Watch } from './watch.ts';

const name = ({ key }: Operation): string => `r/${String(key ?? null)}`;

function registers(gateway: Gateway, serializable: boolean): Functions {
  const read: Perform = async (operation) => {
    const { revision, kvs } = await gateway.range(name(operation), { serializable });
    return ok(kvs[0] === undefined ? null : jsonAnswer(kvs[0].value), revision);
  };
  const write: Perform = async (operation) => ok(undefined, await gateway.put(name(operation), JSON.stringify(operation.value ?? null)));
  const cas: Perform = async (operation) => {
    const [expected, next] = operation.value as readonly [Value, Value];
    const key = name(operation);
    const compare =
      expected === null
        ? ({ key, target: 'CREATE', value: 0 } as const)
        : ({ key, target: 'VALUE', value: JSON.stringify(expected) } as const);
    const { succeeded, revision } = await gateway.txn([compare], [{ put: key, value: JSON.stringify(next) }]);
    return succeeded ? ok(undefined, revision) : failed();
  };
  return { read, get: read, write, put: write, cas };
}

function sets(gateway: Gateway, serializable: boolean): Functions {
  return {
    add: async ({ value }) => ok(undefined, await gateway.put(`s/${JSON.stringify(value)}`, JSON.stringify(value))),
    read: async () => {
      const { revision, kvs } = await gateway.all('s/', { serializable });
      return ok(
        kvs.map((kv) => jsonAnswer(kv.value)),
        revision,
      );
    },
  };
}

function queues(gateway: Gateway): Functions {
  /** The oldest items at the time of the last request, in order. All others are newer. */
  let oldest: KeyValue[] = [];
  const take = async ({ key, modRevision }: KeyValue): ReturnType<Gateway['txn']> => {
    try {
      return await gateway.txn([{ key, target: 'MOD', value: modRevision }], [{ delete: key }]);
    } catch (error) {
      // It may still be there, before all others.
      oldest = [];
      throw error;
    }
  };
  return {
    enqueue: async ({ value }) => ok(undefined, await gateway.put(`q/${JSON.stringify(value)}`, JSON.stringify(value))),
    /** Removes the oldest item. If another client removed it first, tries the next one. */
    dequeue: async () => {
      for (;;) {
        const first = oldest.shift();
        if (first === undefined) {
          const { revision, kvs } = await beforehand(gateway.oldest('q/'));
          if (kvs.length === 0) return ok(null, revision);
          oldest = [...kvs];
          continue;
        }
        const { succeeded, revision } = await take(first);
        if (succeeded) return ok(jsonAnswer(first.value), revision);
      }
    },
  };
}

function watches(gateway: Gateway, watch: Watch, deadline: Deadline): Functions {
  return {
    put: registers(gateway, false).put as Perform,
    poll: async (operation) => {
      watch.follow(name(operation));
      for (;;) {
        // A mark: a change that this read sees has been told, or the answer is not whole.
        const found = await gateway.range(name(operation));
        // A gap, of which etcd told us: who asks next begins anew.
        if (watch.isCompacted && !watch.resume(found)) return unknown('COMPACTED');
        if (await watch.reached(found.kvs[0]?.modRevision ?? 0, deadline.left())) return ok(watch.take(), watch.changes);
        if (!watch.isCompacted) throw new Broken('LC_TIMEOUT', true);
      }
    },
  };
}

export function etcdClient(address: Destination, options: ClientOptions, settings: Settings, access: Access = {}): SystemClient {
  const deadline = new Deadline(options.timeoutMs);
  const gateway = new Gateway(address, deadline.left, access);
  const watch = new Watch(address, access);
  const functions = functionsOf(options, gateway, watch, deadline, settings);
  return deadlineClient(functions, deadline, () => {
    gateway.close();
    watch.close();
  });
}

function functionsOf(
  { workload, timeoutMs, localReads }: ClientOptions,
  gateway: Gateway,
  watch: Watch,
  deadline: Deadline,
  settings: Settings,
): Functions {
  const serializable = localReads === true || choiceSetting(settings, 'readMode', ['linearizable', 'serializable']) === 'serializable';
  switch (workload) {
    case 'set':
    case 'set-full':
    case 'replication':
      return sets(gateway, serializable);
    case 'counter':
      return choiceSetting(settings, 'guard', ['transaction', 'lock', 'fenced-lock']) === 'transaction'
        ? counter(gateway)
        : guardedCounter(gateway, settings, timeoutMs);
    case 'queue':
      return queues(gateway);
    case 'unique-ids':
      return { generate: async () => ok(await gateway.put('id', '')) };
    case 'bank':
      return bank(gateway);
    case 'lock':
      return locks(gateway, settings);
    case 'watch':
      return watches(gateway, watch, deadline);
    default:
      return { ...registers(gateway, serializable), ...transactions(gateway) };
  }
}
