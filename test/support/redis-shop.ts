/** Orders, payments and receipts that are linked only by numbers, in database 0. It shares no code with `recover`. */
import type { Redis } from 'ioredis';
import type { Dice, Ledger, Plan } from './redis-ledger.ts';

const COUNTERS = ['INCR', 'INCRBY', 'HINCRBY', 'ZINCRBY', 'SET'] as const;
const REFERENCES = ['value', 'json', 'field', 'member'] as const;
const FIRST_ID = 50_000;

const inLetters = (number: number) => String(number).replace(/\d/g, (digit) => 'ghijklmnop'.charAt(Number(digit)));

export class Shop {
  readonly #dice: Dice;
  readonly #counter: (typeof COUNTERS)[number];
  /** Otherwise the number is a value of the order, and the orders of the two sides share no key. */
  readonly #hasNumberInKey: boolean;
  readonly #sales: { payer: string; id: number; order: string }[] = [];

  constructor(dice: Dice) {
    this.#dice = dice;
    this.#counter = dice.pick(COUNTERS);
    this.#hasNumberInKey = dice.below(2) === 0;
  }

  #add(amount: number, result: number) {
    if (this.#counter === 'HINCRBY') return ['HINCRBY', 'ids', 'order', amount];
    if (this.#counter === 'ZINCRBY') return ['ZINCRBY', 'ids', amount, 'order'];
    if (this.#counter === 'SET') return ['SET', 'ids', result];
    return amount === 1 ? ['INCR', 'ids'] : ['INCRBY', 'ids', amount];
  }

  #read(client: Redis) {
    if (this.#counter === 'HINCRBY') return client.hget('ids', 'order');
    return this.#counter === 'ZINCRBY' ? client.zscore('ids', 'order') : client.get('ids');
  }

  async open(client: Redis) {
    await client.select(0);
    await client.call(...(this.#add(FIRST_ID, FIRST_ID) as [string]));
  }

  async sell(client: Redis, ledger: Ledger, count: number) {
    const run = (command: Plan['commands'][number]) =>
      ledger.run({ database: 0, commands: [command], form: this.#dice.pick(['plain', 'script'] as const), keys: [`0 ${command[1]}`] });
    for (let i = 0; i < count; i++) {
      await client.select(0);
      const id = Number(await this.#read(client)) + 1;
      const payer = inLetters(this.#sales.length);
      const order = `order:${this.#hasNumberInKey ? id : payer}`;
      const payment = `payment:${payer}`;
      this.#sales.push({ payer, id, order });
      await run(this.#add(this.#counter === 'INCRBY' ? 10 : 1, id));
      await run(['HSET', order, 'number', id, 'customer', payer]);
      const payments = {
        value: ['SET', payment, `INV-00${id}`],
        json: ['SET', payment, JSON.stringify({ order: id })],
        field: ['HSET', payment, id, 'paid'],
        member: ['SADD', payment, id],
      };
      await run(payments[this.#dice.pick(REFERENCES)]);
      await run(['SET', `receipt:${payer}`, payment]);
    }
  }

  async findViolations(client: Redis) {
    await client.select(0);
    const violations: string[] = [];
    const taken = new Set<number>();
    for (const { payer, id, order } of this.#sales) {
      const hasOrder = (await client.hget(order, 'customer')) === payer;
      const hasPaid = (await client.exists(`payment:${payer}`)) === 1;
      if (hasPaid && !hasOrder) violations.push(`${payer} has paid for order ${id}, which is not theirs`);
      if (hasOrder && taken.has(id)) violations.push(`two orders have the number ${id}`);
      if (!hasPaid && (await client.exists(`receipt:${payer}`)) === 1) violations.push(`${payer} has a receipt without a payment`);
      if (hasOrder) taken.add(id);
    }
    return violations;
  }
}
