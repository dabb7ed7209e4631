/**
 * Random Redis transactions, and a ledger of those that a server has acknowledged. It learns what each one changed by reading its keys
 * before and after, and shares no code with `recover`.
 */
import type { Redis } from 'ioredis';

type Name = () => string;
type Words = readonly (string | number)[];

export const DATABASES = [0, 1, 7];
const TYPES = ['string', 'list', 'set', 'zset', 'hash', 'stream'] as const;
const KEYS_PER_TYPE = 9;
/** Names have no digits or separators, which `reapply` would take for ids and entities. */
const letter = (index: number) => (index < 26 ? String.fromCharCode(65 + index) : String(index));
/** Members are documents. As codes, these few values would link most transactions. */
const member = (index: number) => `["v${letter(index)}"]`;
const FAR_MS = 4_000_000_000_000;

export class Dice {
  #state: number;

  constructor(seed: number) {
    this.#state = seed * 7919 + 13;
  }

  below(limit: number) {
    this.#state = (Math.imul(this.#state, 1_103_515_245) + 12_345) >>> 0;
    return Math.floor((this.#state / 2 ** 32) * limit);
  }

  pick<T>(items: readonly T[]) {
    return items[this.below(items.length)] as T;
  }
}

/** A key is named `DATABASE NAME`. */
export interface Plan {
  readonly database: number;
  readonly commands: readonly Words[];
  readonly form: 'plain' | 'multi' | 'script';
  readonly keys: readonly string[];
}

export interface Entry extends Plan {
  readonly changed: readonly string[];
}

const line = (text: string): Words => text.split(' ');

/** `key` names a key of the command's database, and `far` one of another. */
function commandsOf(dice: Dice, key: (type: string) => string, far: (name: string) => number, hasFieldDeadlines: boolean) {
  const v = () => member(dice.below(6));
  const [s, l, t, z, h, x] = TYPES.map((type) => () => key(type)) as [Name, Name, Name, Name, Name, Name];
  const any = () => key(dice.pick(TYPES));
  const same = (make: (a: string, b: string) => string) => () => {
    const type = dice.pick(TYPES);
    return make(key(type), key(type));
  };
  return [
    () => `SET ${s()} ${dice.below(1000)}`,
    () => `SET ${s()} ${dice.below(1000)} PXAT ${FAR_MS + 1000 * dice.below(1000)}`,
    () => `INCRBY ${s()} ${1 + dice.below(9)}`,
    () => `APPEND ${s()} 1`,
    () => `MSET ${s()} 1 ${s()} 2`,
    () => `GETDEL ${s()}`,
    () => `SETBIT ${s()} ${dice.below(40)} 1`,
    () => `BITOP OR ${s()} ${s()} ${s()}`,
    () => `RPUSH ${l()} ${v()} ${v()}`,
    () => `LPOP ${l()}`,
    () => `LMOVE ${l()} ${l()} LEFT RIGHT`,
    () => `LMPOP 1 ${l()} RIGHT`,
    () => `SORT ${l()} ALPHA STORE ${l()}`,
    () => `SADD ${t()} ${v()} ${v()}`,
    () => `SPOP ${t()}`,
    () => `SMOVE ${t()} ${t()} ${v()}`,
    () => `SUNIONSTORE ${t()} ${t()} ${t()}`,
    () => `ZINCRBY ${z()} 0.1 ${v()}`,
    () => `ZPOPMIN ${z()}`,
    () => `ZUNIONSTORE ${z()} 2 ${z()} ${z()}`,
    () => `GEOADD ${z()} 13.4 52.5 ${v()}`,
    () => `HSET ${h()} ${v()} ${dice.below(100)}`,
    () => `HINCRBY ${h()} ${v()} 1`,
    () => `HDEL ${h()} ${v()}`,
    () => (hasFieldDeadlines ? `HPEXPIREAT ${h()} ${FAR_MS + 1000 * dice.below(1000)} FIELDS 2 ${v()} ${v()}` : `HSETNX ${h()} ${v()} 1`),
    () => `XADD ${x()} * f ${v()}`,
    () => `XGROUP CREATE ${x()} g 0 MKSTREAM`,
    () => `XREADGROUP GROUP g ${v()} COUNT 2 STREAMS ${x()} >`,
    () => `XTRIM ${x()} MAXLEN 1`,
    () => `DEL ${any()}`,
    () => `UNLINK ${any()}`,
    () => `PEXPIREAT ${any()} ${dice.pick([1, FAR_MS, FAR_MS + 5000])}`,
    () => `PERSIST ${any()}`,
    same((a, b) => `RENAME ${a} ${b}`),
    same((a, b) => `COPY ${a} ${b} REPLACE`),
    same((a, b) => `COPY ${a} ${b} DB ${far(b)} REPLACE`),
    () => {
      const name = any();
      return `MOVE ${name} ${far(name)}`;
    },
  ];
}

export function randomPlan(dice: Dice, hasFieldDeadlines: boolean): Plan {
  const [database, keys] = [dice.pick(DATABASES), new Set<string>()];
  const key = (type: string) => {
    const name = `${type}${letter(dice.below(KEYS_PER_TYPE))}`;
    keys.add(`${database} ${name}`);
    return name;
  };
  const far = (name: string) => {
    const other = dice.pick(DATABASES.filter((one) => one !== database));
    keys.add(`${other} ${name}`);
    return other;
  };
  const form = dice.pick(['plain', 'plain', 'multi', 'script'] as const);
  const makers = commandsOf(dice, key, far, hasFieldDeadlines);
  const commands = Array.from({ length: form === 'plain' ? 1 : 2 + dice.below(2) }, () => line(dice.pick(makers)()));
  return { database, commands, form, keys: [...keys] };
}

/** Gives most keys a value. A few are large. */
export async function populate(client: Redis, dice: Dice) {
  const pipeline = client.pipeline();
  for (const database of DATABASES)
    for (let i = 0; i < KEYS_PER_TYPE - 2; i++) {
      const members = () => Array.from({ length: dice.below(25) === 0 ? 1200 : 3 }, (_, n) => member(n));
      pipeline.select(database).set(`string${letter(i)}`, dice.below(40) === 0 ? 'x'.repeat(300_000) : i);
      pipeline.rpush(`list${letter(i)}`, ...members()).sadd(`set${letter(i)}`, members());
      pipeline.zadd(`zset${letter(i)}`, ...members().flatMap((name, n) => [n / 3, name]));
      pipeline.hset(`hash${letter(i)}`, ...members().flatMap((name, n) => [name, n]));
      for (const name of members()) pipeline.xadd(`stream${letter(i)}`, '*', 'f', name);
      pipeline
        .xgroup('CREATE', `stream${letter(i)}`, 'g', 0)
        .xreadgroup('GROUP', 'g', 'first', 'COUNT', 1, 'STREAMS', `stream${letter(i)}`, '>');
    }
  await pipeline.exec();
}

async function contentOf(client: Redis, name: string, type: string, hasFieldDeadlines: boolean): Promise<unknown> {
  if (type === 'string') return (await client.getBuffer(name))?.toString('hex');
  if (type === 'list') return await client.lrange(name, 0, -1);
  if (type === 'set') return (await client.smembers(name)).sort();
  if (type === 'zset') return await client.call('ZRANGE', name, 0, -1, 'WITHSCORES');
  if (type === 'hash') {
    const pairs = Object.entries(await client.hgetall(name)).sort();
    return [
      pairs,
      hasFieldDeadlines && (await client.call('HPEXPIRETIME', name, 'FIELDS', pairs.length, ...pairs.map(([field]) => field))),
    ];
  }
  const parts: unknown[] = [await client.xrange(name, '-', '+')];
  for (const [, group, , consumers, , , , last] of (await client.xinfo('GROUPS', name)) as string[][]) {
    const pending = (await client.xpending(name, group as string, '-', '+', 10_000)) as unknown[][];
    parts.push([group, consumers, last, pending.map(([id, consumer, , deliveries]) => [id, consumer, deliveries])]);
  }
  return parts;
}

export type Contents = ReadonlyMap<string, string>;

export class Ledger {
  /** The transactions that had an effect on the replication stream, in their order. */
  readonly entries: Entry[] = [];
  readonly #client: Redis;
  readonly #hasFieldDeadlines: boolean;

  constructor(client: Redis, hasFieldDeadlines: boolean) {
    this.#client = client;
    this.#hasFieldDeadlines = hasFieldDeadlines;
  }

  /** Keys that do not exist are left out. */
  async read(keys: readonly string[]): Promise<Contents> {
    const [client, contents] = [this.#client, new Map<string, string>()];
    for (const key of keys) {
      const [database, name] = key.split(' ') as [string, string];
      const [, type, deadline] = await Promise.all([client.select(database), client.type(name), client.call('PEXPIRETIME', name)]);
      if (type !== 'none')
        contents.set(key, JSON.stringify([type, deadline, await contentOf(client, name, type, this.#hasFieldDeadlines)]));
    }
    return contents;
  }

  /** Everything but the markers of `reapply`. */
  async readAll() {
    const keys: string[] = [];
    for (const database of DATABASES) {
      await this.#client.select(database);
      keys.push(
        ...(await this.#client.keys('*')).filter((name) => !/^lightcone:reapplied:\w+$/.test(name)).map((name) => `${database} ${name}`),
      );
    }
    return await this.read(keys);
  }

  async #offset() {
    return /master_repl_offset:(\d+)/.exec(await this.#client.info('replication'))?.[1];
  }

  /** A command may fail, for instance on a missing key. The rest of its transaction runs all the same. */
  async run(plan: Plan) {
    const { database, commands, form, keys } = plan;
    const [before, client] = [await this.read(keys), this.#client];
    const offset = await this.#offset();
    await client.select(database);
    const script = 'for _, words in ipairs(cjson.decode(ARGV[1])) do redis.pcall(unpack(words)) end';
    const batch = commands.map(([name, ...args]) => ['call', String(name), ...args]);
    if (form === 'script') await client.eval(script, 0, JSON.stringify(commands));
    else await (form === 'multi' ? client.multi(batch) : client.pipeline(batch)).exec();
    const after = await this.read(keys);
    const changed = keys.filter((key) => before.get(key) !== after.get(key));
    if (offset !== (await this.#offset())) this.entries.push({ ...plan, changed });
  }
}
