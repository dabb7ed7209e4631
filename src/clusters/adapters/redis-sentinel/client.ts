/**
 * A client at its node, as applications have it. It asks the node's sentinel for the primary, and connects to it through
 * the node's links. It asks again if the connection is lost or the server is no longer the primary.
 */
import type { Value } from '../../../base/core/index.ts';
import type { Completion } from '../../../verdicts/workloads/index.ts';
import type { Address } from '../../nemesis/index.ts';
import { Broken, beforehand, type Functions, failed, ok, type Perform, Refused } from '../completion.ts';
import { deadlineClient } from '../deadline-client.ts';
import { jsonAnswer } from '../json-answer.ts';
import { Deadline, type Patience } from '../patience.ts';
import { choiceSetting, numberSetting, type Settings } from '../settings.ts';
import type { ClientOptions, SystemClient } from '../system.ts';
import { type Login, Redis, type Reply, scan } from './resp.ts';
import { scripts } from './scripts.ts';

export const PRIMARY = 'primary';

/** The client's links to sentinels and servers. */
export interface Routes {
  readonly sentinel: Address;
  readonly replica: Address;
  /** The client's link to the server that the sentinels know under this address; null for an unknown server. */
  readonly server: (announced: Address) => Promise<Address | null>;
  /** The sentinels' name for the primary; default: `primary`. */
  readonly primary?: string;
  /** For sentinels that want one. */
  readonly sentinelLogin?: Login;
  /** The login for the servers, not for the sentinels. */
  readonly login?: Login;
  /** The prefix of all keys. */
  readonly prefix?: string;
}

class Discovery {
  readonly #routes: Routes;
  readonly #patience: Patience;
  readonly #replicaReads: boolean;
  #primary: Redis | null = null;
  #own: Redis | null = null;

  constructor(routes: Routes, patience: Patience, replicaReads: boolean) {
    this.#routes = routes;
    this.#patience = patience;
    this.#replicaReads = replicaReads;
  }

  key(name: string): string {
    return `${this.#routes.prefix ?? ''}${name}`;
  }

  async write(...words: readonly (string | number)[]): Promise<Reply> {
    const primary = await beforehand(this.#connected());
    try {
      return await primary.command(...words);
    } catch (error) {
      // Not the primary any more: whom the sentinel names next time may be.
      if (error instanceof Refused && error.code === 'READONLY') primary.close();
      throw error;
    }
  }

  async read(...words: readonly (string | number)[]): Promise<Reply> {
    return await (await this.#reader()).command(...words);
  }

  /** All members of a set, however large it is. */
  async members(key: string): Promise<ReadonlySet<Reply>> {
    const found = new Set<Reply>();
    for await (const page of scan(await this.#reader(), ['SSCAN', key])) for (const member of page) found.add(member);
    return found;
  }

  /** The primary, or the node's own server if the scenario reads from replicas. */
  async #reader(): Promise<Redis> {
    if (!this.#replicaReads) return await this.#connected();
    if (this.#own?.isOpen !== true) this.#own = await Redis.connect(this.#routes.replica, this.#patience, this.#routes.login);
    return this.#own;
  }

  close(): void {
    this.#primary?.close();
    this.#own?.close();
  }

  async #connected(): Promise<Redis> {
    if (this.#primary?.isOpen === true) return this.#primary;
    const address = await this.#discover();
    const found = await Redis.connect(address, this.#patience, this.#routes.login);
    this.#primary = found;
    const role = await found.command('ROLE');
    if (Array.isArray(role) && role[0] === 'master') return found;
    found.close();
    throw new Refused('NOT_PRIMARY', true);
  }

  async #discover(): Promise<Address> {
    const sentinel = await Redis.connect(this.#routes.sentinel, this.#patience, this.#routes.sentinelLogin);
    try {
      const named = await sentinel.command('SENTINEL', 'GET-MASTER-ADDR-BY-NAME', this.#routes.primary ?? PRIMARY);
      const address = Array.isArray(named) ? await this.#routes.server({ host: String(named[0]), port: Number(named[1]) }) : null;
      if (address === null) throw new Refused('NO_PRIMARY', true);
      return address;
    } finally {
      sentinel.close();
    }
  }
}

const json = (value: Value | undefined): string => JSON.stringify(value ?? null);
const parse = (text: Reply | undefined): Value => (text === null || text === undefined ? null : jsonAnswer(String(text)));
const name = (key: Value | undefined): string => `r/${String(key ?? null)}`;

/** A status or a number of changes acknowledges an operation. Any other answer does not. */
function acknowledged(reply: Reply): Completion {
  if (reply === 'OK' || typeof reply === 'number') return ok();
  throw new Broken('UNEXPECTED_ANSWER', true);
}

function listOf(reply: Reply): readonly Reply[] {
  if (Array.isArray(reply)) return reply;
  throw new Broken('UNEXPECTED_ANSWER', true);
}

function registers(redis: Discovery): Functions {
  const read: Perform = async ({ key }) => ok(parse(await redis.read('GET', redis.key(name(key)))));
  const write: Perform = async ({ key, value }) => {
    return acknowledged(await redis.write('SET', redis.key(name(key)), json(value)));
  };
  const cas: Perform = async ({ key, value }) => {
    const [expected, next] = value as readonly [Value, Value];
    return (await redis.write('EVAL', scripts.cas, 1, redis.key(name(key)), json(expected), json(next))) === 1 ? ok() : failed();
  };
  const txn: Perform = async ({ value }) => ok(parse(await redis.write('EVAL', scripts.txn, 1, redis.key(''), json(value))));
  return { read, get: read, write, put: write, cas, txn };
}

function collections(redis: Discovery): { readonly [workload: string]: Functions } {
  const set: Functions = {
    add: async ({ value }) => {
      return acknowledged(await redis.write('SADD', redis.key('set'), json(value)));
    },
    read: async () => ok([...(await redis.members(redis.key('set')))].map(parse)),
  };
  return {
    set,
    'set-full': set,
    replication: set,
    counter: {
      increment: async ({ value }) => {
        return acknowledged(await redis.write('INCRBY', redis.key('counter'), Number(value ?? 1)));
      },
      read: async () => ok(Number((await redis.read('GET', redis.key('counter'))) ?? 0)),
    },
    queue: {
      enqueue: async ({ value }) => {
        return acknowledged(await redis.write('LPUSH', redis.key('queue'), json(value)));
      },
      dequeue: async () => ok(parse(await redis.write('RPOP', redis.key('queue')))),
    },
    'unique-ids': { generate: async () => ok(Number(await redis.write('INCR', redis.key('id')))) },
  };
}

function services(redis: Discovery, settings: Settings): { readonly [workload: string]: Functions } {
  const leaseMs = numberSetting(settings, 'leaseSeconds', 60) * 1000;
  return {
    bank: {
      open: async ({ key, value }) => {
        return acknowledged(await redis.write('HSET', redis.key('bank'), String(key), Number(value)));
      },
      transfer: async ({ value }) => {
        const { from, to, amount } = value as { readonly from: string; readonly to: string; readonly amount: number };
        return (await redis.write('EVAL', scripts.transfer, 1, redis.key('bank'), from, to, amount)) === 1 ? ok() : failed('INSUFFICIENT');
      },
      read: async () => {
        const flat = listOf(await redis.read('HGETALL', redis.key('bank')));
        return ok(Object.fromEntries(Array.from({ length: flat.length >> 1 }, (_, i) => [String(flat[2 * i]), Number(flat[2 * i + 1])])));
      },
    },
    lock: {
      acquire: async ({ key }) => {
        const token = await redis.write('EVAL', scripts.acquire, 2, redis.key(`l/${String(key)}`), redis.key('token'), leaseMs);
        return token === null ? failed('HELD') : ok(Number(token));
      },
      release: async ({ key, value }) =>
        (await redis.write('EVAL', scripts.release, 1, redis.key(`l/${String(key)}`), json(value))) === 1 ? ok() : failed('NOT_HELD'),
    },
  };
}

export function redisClient(routes: Routes, { workload, timeoutMs, localReads }: ClientOptions, settings: Settings): SystemClient {
  const deadline = new Deadline(timeoutMs);
  const replicaReads = localReads === true || choiceSetting(settings, 'readMode', ['primary', 'replica']) === 'replica';
  const discovery = new Discovery(routes, deadline.left, replicaReads);
  const functions = { ...collections(discovery), ...services(discovery, settings) }[workload] ?? registers(discovery);
  return deadlineClient(functions, deadline, () => discovery.close());
}
