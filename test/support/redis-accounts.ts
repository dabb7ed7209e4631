/** Accounts as versioned streams of events, and a migration of prices, in database 0. It shares no code with `recover`. */
import type { Redis } from 'ioredis';
import type { Dice, Ledger } from './redis-ledger.ts';

const LAYOUTS = ['stream', 'list', 'keys'] as const;
const IDS = [
  ['7001', '7002', '7003'],
  ['ann', 'bob', 'eve'],
];

function run(ledger: Ledger, line: string) {
  const command = line.split(' ');
  return ledger.run({ database: 0, commands: [command], form: 'plain', keys: [`0 ${command[1]}`] });
}

export class Accounts {
  readonly #dice: Dice;
  readonly #layout: (typeof LAYOUTS)[number];
  readonly #ids: readonly string[];
  readonly #closed = new Set<string>();

  constructor(dice: Dice) {
    this.#dice = dice;
    this.#layout = dice.pick(LAYOUTS);
    this.#ids = dice.pick(IDS);
  }

  #keyOf(id: string, version: number) {
    return this.#layout === 'keys' ? `account:${id}:v${version}` : `account:${id}`;
  }

  #append(id: string, version: number, event: string) {
    const key = this.#keyOf(id, version);
    return { stream: `XADD ${key} ${version}-0 event ${event}`, list: `RPUSH ${key} ${event}`, keys: `SET ${key} ${event}` }[this.#layout];
  }

  async open(client: Redis) {
    await client.select(0);
    await client.mset('price:tea', 'euros', 'price:jam', 'euros');
    for (const id of this.#ids) await client.call(...(this.#append(id, 1, 'opened').split(' ') as [string]));
  }

  /** The loser continues every account, and pays out in a separate transaction. */
  async payOut(loser: Ledger) {
    for (const [i, id] of this.#ids.entries()) {
      await run(loser, this.#append(id, 2, 'deposited'));
      await run(loser, this.#append(id, 3, 'withdrawn'));
      await run(loser, `SET payout${'XYZ'[i]} {"from":"${id}"}`);
    }
  }

  /** The winner closes an account by an event, or deletes it. */
  async closeOne(winner: Ledger) {
    const id = this.#dice.pick(this.#ids);
    this.#closed.add(id);
    await run(winner, this.#dice.pick([this.#append(id, 2, 'closed'), `DEL ${this.#keyOf(id, 1)}`]));
  }

  /** One side converts the prices and then sets a marker, while the other adds a price in the old unit. */
  async migrate(side: Ledger, otherSide: Ledger) {
    for (const line of ['SET price:tea cents', 'SET price:jam cents']) await run(side, line);
    await run(side, this.#dice.pick(['SET schema:version next', 'SADD migrations cents', 'HSET shop:migrations cents done']));
    await run(otherSide, 'SET price:pie euros');
  }

  async findViolations(client: Redis) {
    await client.select(0);
    const violations: string[] = [];
    for (const id of this.#closed)
      if ((await client.exists(`account:${id}:v3`, `payout${'XYZ'[this.#ids.indexOf(id)]}`)) > 0)
        violations.push(`the closed account ${id} has paid out`);
    const unit = (await client.exists('schema:version', 'migrations', 'shop:migrations')) > 0 ? 'cents' : 'euros';
    for (const key of await client.keys('price:*')) if ((await client.get(key)) !== unit) violations.push(`${key} is not in ${unit}`);
    return violations;
  }
}
