/**
 * A seeded workload of versioned streams, payouts and migrations. Each write records what it had read: the previous event, or the state
 * of its account. The oracle looks for writes that ended up in another history.
 */
import type { Client } from 'pg';
import { inLetters, prng } from './random.ts';

const ACCOUNTS = 12;
const MIGRATIONS = [
  ['CREATE INDEX by_tag ON events (tag)', "to_regclass('by_tag') IS NOT NULL"],
  ['CREATE VIEW tags AS SELECT tag FROM events', "to_regclass('tags') IS NOT NULL"],
  ['DROP TABLE outdated', "to_regclass('outdated') IS NULL"],
  ["ALTER TABLE outdated ALTER note SET DEFAULT ''", "EXISTS (SELECT FROM pg_attrdef WHERE adrelid = to_regclass('outdated'))"],
] as const;

export class Streams {
  readonly #seed: number;
  readonly #inSchema: string;
  readonly #random: ReturnType<typeof prng>;
  readonly #migration: (typeof MIGRATIONS)[number];
  #tags = 0;

  constructor(seed: number) {
    this.#seed = seed;
    this.#inSchema = `SET search_path = bank${seed}`;
    this.#random = prng(1_000_000 + seed);
    this.#migration = this.#random.pick(MIGRATIONS);
  }

  /** Each stream has its own range of versions, because an equal number would hold writes back by itself. */
  setUp(): string {
    const { pick } = this.#random;
    const first = this.#seed * 100_000 + 50_000;
    const [type, id] = pick([
      ['int', `${first} + g`],
      ['uuid', `md5('${first}' || g)::uuid`],
      ['text', 'chr(96 + g)'],
    ]);
    const account = () => `account_id ${type} ${pick(['REFERENCES accounts', ''])}`;
    return `CREATE SCHEMA bank${this.#seed}; ${this.#inSchema};
      CREATE TABLE accounts (id ${type} PRIMARY KEY, state text); CREATE TABLE payouts (${account()}, seen_state text, side text);
      CREATE TABLE events (${account()}, version int, tag text, previous text, side text, ${pick(['PRIMARY KEY', 'UNIQUE'])} (account_id, version));
      CREATE TABLE ran (step text); CREATE TABLE outdated (note text);
      INSERT INTO accounts SELECT ${id}, 'open' FROM generate_series(1, ${ACCOUNTS}) g;
      INSERT INTO events SELECT ${id}, ${first} + 100 * g, 'opened' FROM generate_series(1, ${ACCOUNTS}) g`;
  }

  /** Only the winner closes accounts. A transfer appends to two streams. */
  async play(client: Client, side: 'loser' | 'winner', count: number) {
    const { below, pick } = this.#random;
    const account = () => `(SELECT id FROM accounts ORDER BY id OFFSET ${below(ACCOUNTS)} LIMIT 1)`;
    const append = () => `INSERT INTO events SELECT account_id, version + 1, 'tag${inLetters(++this.#tags)}', tag, '${side}' FROM events
      WHERE account_id = ${account()} ORDER BY version DESC LIMIT 1`;
    for (let i = 0; i < count; i++) {
      const other =
        side === 'winner' ? "UPDATE accounts SET state = 'closed'" : "INSERT INTO payouts SELECT id, state, 'loser' FROM accounts";
      await client.query(
        `${this.#inSchema}; ${pick([append(), append(), `${append()}; ${append()}`, `${other} WHERE id = ${account()}`])}`,
      );
    }
  }

  /** Records the migration in its own transaction, or in that of the change. */
  async migrate(client: Client) {
    const statements = [this.#migration[0], "INSERT INTO ran VALUES ('done')"];
    for (const sql of this.#random.chance(0.7) ? statements : [statements.join('; ')]) await client.query(`${this.#inSchema}; ${sql}`);
  }

  async judge(client: Client) {
    await client.query(this.#inSchema);
    const { rows: faults } = await client.query(`SELECT 'an event follows another history: ' || e AS fault FROM events e
        WHERE previous IS DISTINCT FROM (SELECT tag FROM events WHERE (account_id, version) = (e.account_id, e.version - 1))
      UNION ALL SELECT 'a closed account has paid: ' || p FROM payouts p JOIN accounts ON id = account_id WHERE state <> seen_state
      UNION ALL SELECT 'a migration is recorded without its change' FROM ran WHERE NOT ${this.#migration[1]}`);
    return { faults, eventsBack: (await client.query("SELECT FROM events WHERE side = 'loser'")).rows.length };
  }
}
