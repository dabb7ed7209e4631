/**
 * `node:cluster` keeps its state in its modules, so each process that uses it gets its own copy of Node's code. The one object that all
 * of them import leads to that copy.
 */
import cluster from 'node:cluster';
import type { EventEmitter } from 'node:events';
import net from 'node:net';
import { TcpHandle } from '../network/tcp-handle.ts';
import { current, type Life, perLife, refuse } from '../process/life.ts';
import { instantiateBuiltIn } from '../process/node-builtins.ts';
import { processTableOf } from '../process/process-table.ts';
import { simulateValue } from '../process/replace.ts';

interface ClusterCopy {
  [field: string]: unknown;
}

/** Each worker, with the time at which it first listened, or null. */
const workers = new WeakMap<Life, number | null>();

/** With `SCHED_NONE` the primary binds the socket, and passes it to its workers. */
function createServerHandle(address: string | null, port: number, _type: unknown, fd: unknown, flags?: number): TcpHandle {
  const handle = new TcpHandle(current() as Life);
  if (typeof fd === 'number' && fd >= 0) handle.open();
  handle.bind(address ?? '::', port, flags);
  return handle;
}

const replaced: { readonly [id: string]: object } = {
  net: Object.create(net, { _createServerHandle: { value: createServerHandle } }),
  'internal/dgram': {
    _createSocketHandle() {
      throw refuse((current() as Life).name, 'a UDP port that the workers of a cluster share', 'bind it with `exclusive: true`');
    },
  },
};

/** Node's distributor of connections. Both maps hold workers by their ids. */
interface RoundRobin {
  readonly all: ReadonlyMap<number, unknown>;
  /** Those that wait for a connection. The first gets the next. */
  readonly free: Map<number, unknown>;
  distribute(error: number, handle: TcpHandle): void;
}

/** A worker is not free until it has acknowledged its last connection. */
const FREE_POLL_US = 200;
const MOST_POLLS = 10;

/** Lets `chooseWorker` decide whose turn it is, as the connections of other clients could have. */
function steer(life: Life, prototype: RoundRobin): void {
  const { distribute } = prototype;
  const steered = (self: RoundRobin, error: number, handle: TcpHandle, polls: number): void => {
    const peer = { port: 0 };
    const client = error || life.root.chooseWorker === null ? undefined : handle.flowOfClient?.client;
    const number = client === undefined || handle.getpeername(peer) !== 0 ? undefined : life.root.chooseWorker?.(client, peer.port);
    const wanted = number === undefined ? undefined : [...self.all.keys()][number % self.all.size];
    if (wanted !== undefined && !self.free.has(wanted) && polls < MOST_POLLS) {
      life.schedule(FREE_POLL_US, () => (self.all.size > 0 ? steered(self, error, handle, polls + 1) : handle.close()));
      return;
    }
    for (const [id, worker] of wanted === undefined ? [] : [...self.free])
      if (id !== wanted && self.free.delete(id)) self.free.set(id, worker);
    distribute.call(self, error, handle);
  };
  prototype.distribute = function (error, handle) {
    steered(this, error, handle, 0);
  };
}

const copyOf = perLife((life): ClusterCopy => {
  const instances = new Map<string, unknown>();
  const modules = (id: string): unknown => {
    if (!id.startsWith('internal/cluster/')) return replaced[id];
    if (!instances.has(id)) instances.set(id, instantiateBuiltIn(id, { modules }));
    return instances.get(id);
  };
  if (!isWorker(life)) steer(life, (modules('internal/cluster/round_robin_handle') as { readonly prototype: RoundRobin }).prototype);
  return modules(`internal/cluster/${isWorker(life) ? 'child' : 'primary'}`) as ClusterCopy;
});

export const isWorker = (life: Life): boolean => workers.has(life);

export const noteWorker = (life: Life): void => void workers.set(life, null);

export const listensSinceUs = (worker: Life): number | null => workers.get(worker) ?? null;

/** Within a worker, before its own code. */
export function becomeWorker(life: Life): void {
  const copy = copyOf(life);
  const getServer = copy._getServer as (...args: readonly unknown[]) => void;
  copy._getServer = (server: EventEmitter, ...rest: readonly unknown[]) => {
    server.once('listening', () => workers.set(life, listensSinceUs(life) ?? life.nowUs));
    getServer(server, ...rest);
  };
  (copy._setupWorker as () => void)();
  // Its own children are no workers.
  delete life.env.NODE_UNIQUE_ID;
}

/** The number of workers on the node that listen, and of those that do not. */
export function countWorkers(life: Life): { readonly listening: number; readonly silent: number } {
  const all = processTableOf(life).children.filter(isWorker);
  const listening = all.filter((child) => listensSinceUs(child) !== null).length;
  return { listening, silent: all.length - listening };
}

export function simulateCluster(): void {
  // `node:net` asks these of every process that listens, and most need no copy.
  const roles = { isPrimary: false, isMaster: false, isWorker: true };
  for (const [name, ofWorker] of Object.entries(roles)) simulateValue(cluster, name, (life) => isWorker(life) === ofWorker);
  const ofWorkers = ['worker', '_getServer', '_setupWorker'];
  for (const name of [...Object.keys(cluster), ...ofWorkers].filter((key) => !(key in roles))) {
    simulateValue(
      cluster,
      name,
      (life) => copyOf(life)[name],
      (life, value) => Reflect.set(copyOf(life), name, value),
    );
  }
}
