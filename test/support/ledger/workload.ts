/** Seeded schemas and statements. Every row has a `uid` that it keeps for life, and a trigger gives each of its versions a new `tag`. */
import { inLetters, prng } from './random.ts';

/** Rows from before the fork have keys up to this. */
const OLD_KEYS = 40;
const ALL_KEYS = 90;

export const TABLES = ['users', 'orders', 'tickets', 'log', 'notes'] as const;

export interface Freedom {
  /** After the save, nobody can know that a key has gone to another row. */
  readonly reusesKeys: boolean;
  /** A snapshot does not show what a TRUNCATE removes, so it must not run beside other writers. */
  readonly truncates: boolean;
  /** Only the winner alters tables. On the loser, that would hold back all later seeds of the fork. */
  readonly isWinner?: boolean;
}

export class Workload {
  readonly schema: string;
  readonly random: ReturnType<typeof prng>;
  readonly rewrites: boolean;
  /** A deferred foreign key lets a transaction put another row under a key that is referred to. */
  readonly defersReferences: boolean;
  /** A deletion on the winner holds back most writes of a schema, so the winner deletes in only half of the seeds. */
  readonly #winnerDeletes: boolean;
  #names = 0;

  constructor(seed: number) {
    this.schema = `seed${seed}`;
    this.random = prng(seed);
    this.#winnerDeletes = seed % 2 === 0;
    this.rewrites = seed % 3 === 0;
    this.defersReferences = this.random.chance(0.3);
  }

  /** Each is a transaction of its own, so that the rows have many different ids. */
  setUp(): readonly string[] {
    const { pick, chance } = this.random;
    const common = 'uid text, tag text, n int NOT NULL DEFAULT 0 CHECK (n < 1000)';
    const deferrable = () => pick(['', 'DEFERRABLE', 'DEFERRABLE INITIALLY DEFERRED']);
    const action = () => pick(['NO ACTION', 'CASCADE', 'SET NULL', 'RESTRICT']);
    const isPartitioned = chance(0.5);
    const stamp = (table: string) =>
      `CREATE TRIGGER stamp BEFORE INSERT OR UPDATE ON ${table} FOR EACH ROW EXECUTE FUNCTION stamp();
      ${chance(0.1) ? `ALTER TABLE ${table} ENABLE ALWAYS TRIGGER stamp;` : ''}`;
    const rows = Array.from({ length: OLD_KEYS }, (_, i) => i + 1);
    return [
      `CREATE SCHEMA ${this.schema}; SET search_path = ${this.schema}; SET ledger.tag = 'old';
      CREATE FUNCTION stamp() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN NEW.tag := current_setting('ledger.tag'); RETURN NEW; END $$;
      CREATE TABLE users (id int ${pick(['PRIMARY KEY', 'NOT NULL UNIQUE'])}, ${common}, name text, active boolean DEFAULT true, big text,
        twice int GENERATED ALWAYS AS (2 * n) STORED) WITH (fillfactor = ${pick([50, 100])});
      ${pick([`ALTER TABLE users ADD UNIQUE (name) ${deferrable()}`, 'CREATE UNIQUE INDEX ON users (lower(name)) WHERE active'])};
      CREATE TABLE orders (id int PRIMARY KEY, ${common}, buyer_uid text, seat int,
        buyer int REFERENCES users (id) ON DELETE ${action()} ON UPDATE ${action()} ${this.defersReferences ? 'DEFERRABLE INITIALLY DEFERRED' : ''})
        ${isPartitioned ? 'PARTITION BY RANGE (id); CREATE TABLE low PARTITION OF orders FOR VALUES FROM (0) TO (30); CREATE TABLE high PARTITION OF orders DEFAULT' : `; ALTER TABLE orders ADD UNIQUE (seat) ${deferrable()}`};
      CREATE TABLE tickets (id int GENERATED ${pick(['ALWAYS', 'BY DEFAULT'])} AS IDENTITY PRIMARY KEY, ${common},
        "order" int REFERENCES orders ON DELETE ${pick(['CASCADE', 'SET NULL'])} ON UPDATE CASCADE);
      ALTER TABLE tickets CLUSTER ON tickets_pkey; CREATE TABLE log (${common}); CREATE TABLE notes (${common}); ${TABLES.map(stamp).join(' ')}`,
      ...rows.map(
        (id) => `INSERT INTO users (id, uid, name) VALUES (${id}, 'u${id}', 'name${id}');
        INSERT INTO orders (id, uid, seat, buyer, buyer_uid) VALUES (${id}, 'o${id}', ${id}, ${id % 3 === 0 ? `${id}, 'u${id}'` : 'NULL, NULL'});
        ${id % 4 === 0 ? `INSERT INTO tickets (uid, "order") VALUES ('t${id}', ${id}); INSERT INTO log (uid) VALUES ('l${id}')` : ''}`,
      ),
    ];
  }

  /** A statement that touches nothing that another transaction could. The default of `n` could be the number of a seat. */
  loneInsert(): string {
    return `INSERT INTO notes (uid, n) VALUES ('lone${inLetters(++this.#names)}', 999)`;
  }

  /** It may fail, or change nothing. */
  statement({ reusesKeys, truncates, isWinner }: Freedom): string {
    const { below, pick, chance } = this.random;
    const key = () => 1 + below(chance(0.7) ? OLD_KEYS : ALL_KEYS);
    const newKey = () => (reusesKeys && chance(0.15) ? key() : OLD_KEYS + 1 + below(ALL_KEYS - OLD_KEYS));
    const [uid, name, table, id, other] = [
      `'new${inLetters(++this.#names)}'`,
      `'name${below(2 * ALL_KEYS)}'`,
      pick(['users', 'orders']),
      key(),
      key(),
    ];
    const buyer = chance(0.3) ? 'SELECT max(id) FROM users' : String(other);
    const buyerUid = reusesKeys ? `(SELECT uid FROM users WHERE id = (${buyer}))` : 'NULL';
    const some = (from: string) => `(SELECT uid FROM ${from} ORDER BY md5(uid || ${below(1000)}) LIMIT 1)`;
    const big = "(SELECT string_agg(md5(g::text), '') FROM generate_series(1, 300) g)";
    if (this.rewrites && truncates && chance(0.02)) return `TRUNCATE ${pick(['log', 'tickets'])}`;
    const statements = [
      `INSERT INTO users (id, uid, name) VALUES (${newKey()}, ${uid}, ${name})`,
      `INSERT INTO users (id, uid, big) VALUES (${newKey()}, ${uid}, ${big}) ON CONFLICT (id) DO UPDATE SET n = users.n + 1`,
      `INSERT INTO orders (id, uid, seat, buyer, buyer_uid) VALUES (${newKey()}, ${uid}, ${below(2 * ALL_KEYS)}, (${buyer}), ${buyerUid})`,
      `INSERT INTO tickets (uid, "order") VALUES (${uid}, ${id})`,
      `INSERT INTO log (uid) VALUES (${uid})`,
      `UPDATE ${table} SET n = n + 1 WHERE id = ${id}`,
      `UPDATE ${table} SET n = n + CASE id WHEN ${id} THEN 5 ELSE -5 END WHERE id IN (${id}, ${other})`,
      `UPDATE ${table} SET n = n + 1 WHERE id = (SELECT max(id) FROM ${table})`,
      `UPDATE ${table} SET id = ${newKey()} WHERE id = ${id}`,
      `UPDATE users SET ${pick([`name = ${name}`, 'active = NOT active', `big = ${big}`])} WHERE id = ${id}`,
      `UPDATE users SET name = ${uid} WHERE id = ${id}; UPDATE users SET name = 'name${id}' WHERE id = ${other}`,
      `UPDATE orders SET seat = ${id + other} - seat WHERE seat IN (${id}, ${other})`,
      `UPDATE orders SET buyer = (${buyer}), buyer_uid = ${buyerUid} WHERE id = ${id}`,
      `DELETE FROM ${table} WHERE id = ${id}`,
      `DELETE FROM ${table} WHERE id = ${id}${reusesKeys ? `; INSERT INTO ${table} (id, uid) VALUES (${id}, ${uid})` : ''}`,
      pick([`DELETE FROM log WHERE uid = ${some('log')}`, `UPDATE log SET n = n + 1 WHERE uid = ${some('log')}`]),
      pick([`DELETE FROM tickets WHERE uid = ${some('tickets')}`, `UPDATE tickets SET n = n + 1 WHERE uid = ${some('tickets')}`]),
    ];
    return pick(isWinner && !this.#winnerDeletes ? statements.filter((sql) => !/^DELETE|SET id/.test(sql)) : statements);
  }

  /** Maintenance, which changes no row. */
  chore({ isWinner = false }: Freedom): string {
    const { pick, chance } = this.random;
    const table = pick(TABLES);
    if (this.rewrites && chance(0.5))
      return pick([
        `VACUUM FULL ${table}`,
        `VACUUM (FULL, FREEZE) ${table}`,
        'CLUSTER tickets USING tickets_pkey',
        isWinner ? 'ALTER TABLE log ALTER n TYPE int USING n + 0' : 'VACUUM FULL log',
      ]);
    return pick([`VACUUM ${table}`, `VACUUM FREEZE ${table}`, `ANALYZE ${table}`, `REINDEX TABLE ${table}`, 'CHECKPOINT']);
  }
}
