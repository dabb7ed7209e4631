/** What the API does not offer, done in the test's database: confirming an account, making it an administrator, finding or inserting a row. */

import { flatten, singular } from '../../../recording/index.ts';
import { asArray, asObject, type Fields } from '../source/json.ts';
import { type Expression, literal, object, type Reference } from '../workflow/expressions.ts';
import type { LiveService } from '../workflow/interpreter.ts';
import type { Step } from '../workflow/workflow.ts';
import { type Column, isPasswordColumn, madeUpSql, readColumn, STORED_PASSWORDS } from './inserts.ts';

interface Table {
  readonly name: string;
  readonly columns: readonly string[];
  /** The same with their types. A collection has none. */
  readonly details?: readonly Column[];
}

/** Where an account is stored. */
interface AccountRecord {
  readonly table: Table;
  /** The column that has its address or name. */
  readonly column: string;
  readonly row: Fields;
}

const COLUMNS = `SELECT table_name AS t, columns.* FROM information_schema.columns
  WHERE table_schema NOT IN ('information_schema', 'pg_catalog', 'mysql', 'performance_schema', 'sys', 'lightcone') ORDER BY 1, ordinal_position`;
const CONFIRMED = /^(is)?(email|account)?(verified|confirmed|activated|active|enabled|approved)(at|email)?$/;
const ADMIN_NAMES = ['admin', 'ADMIN', 'Admin', 'superadmin', 'SUPER_ADMIN'];

const isLoginColumn = (column: string): boolean => /^(user)?(email|emailaddress|username|login)$/.test(flatten(column));

export class Database {
  readonly #service: LiveService;
  #tables: readonly Table[] | undefined;
  #isMysql = false;

  constructor(service: LiveService) {
    this.#service = service;
  }

  /** A query that fails gives no rows: these are guesses at an unknown schema. */
  async #select(statement: string, values: readonly unknown[] = []): Promise<readonly Fields[]> {
    return (await this.#service.sql?.(statement, values).catch(() => [])) ?? [];
  }

  async #find(command: Fields): Promise<readonly Fields[]> {
    return (await this.#service.mongodb?.(command).catch(() => [])) ?? [];
  }

  async #listTables(): Promise<readonly Table[]> {
    if (this.#tables !== undefined) return this.#tables;
    this.#isMysql = !/postgres/i.test(String((await this.#select('SELECT version() AS version'))[0]?.version));
    const rows = await this.#select(COLUMNS);
    const names = [...new Set(rows.map(({ t }) => String(t)))];
    this.#tables = names.map((name) => {
      const details = rows.filter(({ t }) => t === name).map(readColumn);
      return { name, columns: details.map((column) => column.name), details };
    });
    return this.#tables;
  }

  #quote(name: string): string {
    return this.#isMysql ? `\`${name.replaceAll('`', '``')}\`` : `"${name.replaceAll('"', '""')}"`;
  }

  #placeholder(number: number): string {
    return this.#isMysql ? '?' : `$${number}`;
  }

  async #findAccount(login: unknown): Promise<AccountRecord | null> {
    const byLikelihood = (a: Table, b: Table): number => Number(/^users?$/i.test(b.name)) - Number(/^users?$/i.test(a.name));
    for (const table of (await this.#listTables()).toSorted(byLikelihood))
      for (const column of table.columns.filter(isLoginColumn)) {
        const [row] = await this.#select(
          `SELECT * FROM ${this.#quote(table.name)} WHERE ${this.#quote(column)} = ${this.#placeholder(1)}`,
          [login],
        );
        if (row !== undefined) return { table, column, row };
      }
    const collections = (await this.#find({ listCollections: 1, nameOnly: true })).map(({ name }) => ({ name: String(name), columns: [] }));
    for (const table of collections.sort((a, b) => byLikelihood(a, b) || (a.name < b.name ? -1 : 1)))
      for (const column of ['email', 'username']) {
        const [row] = await this.#find({ find: table.name, filter: { [column]: login }, limit: 1 });
        if (row !== undefined) return { table, column, row };
      }
    return null;
  }

  #update({ table, column }: AccountRecord, login: Expression, changes: { readonly [column: string]: Expression }): Step {
    if (table.columns.length === 0) {
      const update = object({ q: object({ [column]: login }), u: object({ $set: object(changes) }) });
      return { kind: 'mongodb', command: object({ update: literal(table.name), updates: { kind: 'list', items: [update] } }) };
    }
    const assignments = Object.keys(changes).map((name, index) => `${this.#quote(name)} = ${this.#placeholder(index + 1)}`);
    const where = `${this.#quote(column)} = ${this.#placeholder(assignments.length + 1)}`;
    return {
      kind: 'sql',
      text: `UPDATE ${this.#quote(table.name)} SET ${assignments.join(', ')} WHERE ${where}`,
      values: [...Object.values(changes), login],
    };
  }

  /** `login` is the expression for the account's address or name, and `value` its present value. */
  async proposeConfirmation(login: Expression, value: unknown): Promise<Step | null> {
    const record = await this.#findAccount(value);
    if (record === null) return null;
    const changes = Object.entries(record.row).flatMap(([column, stored]) => {
      if (column === 'status' && /^(pending|inactive|unverified)/i.test(String(stored)))
        return [[column, literal(/^[A-Z]+$/.test(String(stored)) ? 'ACTIVE' : 'active')] as const];
      if (!CONFIRMED.test(flatten(column)) || stored) return [];
      return [[column, literal(/at$/i.test(column) ? '2020-01-15 12:00:00' : true)] as const];
    });
    return changes.length === 0 ? null : this.#update(record, login, Object.fromEntries(changes));
  }

  async #findAdminRole(): Promise<{ readonly table: Table; readonly id: string | number } | null> {
    const table = (await this.#listTables()).find(({ name }) => /^roles?$/i.test(name));
    const rows = table === undefined ? [] : await this.#select(`SELECT * FROM ${this.#quote(table.name)} ORDER BY 1`);
    const id = rows.find((row) => Object.values(row).some((value) => /^(super.?)?admin(istrator)?$/i.test(String(value))))?.id;
    return table !== undefined && (typeof id === 'string' || typeof id === 'number') ? { table, id } : null;
  }

  /** Steps of which one may make the account an administrator, the likeliest first. */
  async proposePromotions(login: Expression, value: unknown): Promise<Step[]> {
    const record = await this.#findAccount(value);
    if (record === null) return [];
    const role = await this.#findAdminRole();
    const updates = Object.entries(record.row).flatMap(([column, stored]) => {
      const flat = flatten(column);
      if (/^(is)?(admin|superuser|superadmin|staff)$/.test(flat)) return this.#update(record, login, { [column]: literal(true) });
      if (flat === 'roleid') return role === null ? [] : this.#update(record, login, { [column]: literal(role.id) });
      const present = Array.isArray(stored) ? (asArray(stored)[0] ?? '') : (stored ?? '');
      if (!/^(user)?(roles?|type)$/.test(flat) || typeof present !== 'string') return [];
      const usual = /^[A-Z_]+$/.test(present) ? ['ADMIN', 'SUPER_ADMIN'] : ADMIN_NAMES;
      const names = [...new Set([...(this.#service.roleNames ?? []), ...usual])].filter((name) => name !== present);
      return names.map((name) => this.#update(record, login, { [column]: literal(Array.isArray(stored) ? [name] : name) }));
    });
    const findColumn = ({ columns }: Table, name: string) =>
      columns.find((column) => singular(flatten(column).replace(/id$/, '')) === name);
    const joining = (await this.#listTables()).find(
      (table) => findColumn(table, 'user') && findColumn(table, 'role') && table !== record.table,
    );
    if (role === null || joining === undefined) return updates;
    const columns = ['user', 'role'].map((name) => this.#quote(findColumn(joining, name) as string)).join(', ');
    const accounts = `FROM ${this.#quote(record.table.name)} u, ${this.#quote(role.table.name)} r`;
    const where = `WHERE u.${this.#quote(record.column)} = ${this.#placeholder(1)} AND r.id = ${this.#placeholder(2)}`;
    const text = `INSERT INTO ${this.#quote(joining.name)} (${columns}) SELECT u.id, r.id ${accounts} ${where}`;
    return [...updates, { kind: 'sql', text, values: [login, literal(role.id)] }];
  }

  /** A step that reads the account's id, for a service that never tells it. */
  async proposeIdLookup(login: Expression, value: unknown, into: Reference): Promise<Step | null> {
    const record = await this.#findAccount(value);
    if (record === null || !record.table.columns.includes('id') || asObject(record.row).id === undefined) return null;
    const text = `SELECT id FROM ${this.#quote(record.table.name)} WHERE ${this.#quote(record.column)} = ${this.#placeholder(1)}`;
    return { kind: 'sql', text, values: [login], into };
  }

  /** A step that reads the id of the first row of the table for a noun. */
  async proposeRowLookup(noun: string, into: Reference): Promise<Step | null> {
    const table = (await this.#listTables()).find(({ name, columns }) => singular(flatten(name)) === noun && columns.includes('id'));
    return table === undefined
      ? null
      : { kind: 'sql', text: `SELECT id FROM ${this.#quote(table.name)} ORDER BY id LIMIT 1`, values: [], into };
  }

  /** `given` has SQL for some columns. Another column that needs a value refers to the first row of its table, or gets a made-up value. */
  async #insertInto(table: Table, given: ReadonlyMap<string, string>, key: string): Promise<{ columns: string; values: string }> {
    const tables = await this.#listTables();
    const sqlFor = (column: Column): string => {
      const noun = /^(.+)id$/.exec(flatten(column.name))?.[1];
      const parent = tables.find(({ name, columns }) => singular(flatten(name)) === noun && columns.includes('id'));
      return parent === undefined
        ? madeUpSql(column, key, this.#isMysql)
        : `(SELECT id FROM ${this.#quote(parent.name)} ORDER BY id LIMIT 1)`;
    };
    const columns = (table.details ?? []).filter(({ name, needsValue }) => needsValue || given.has(name));
    return {
      columns: columns.map(({ name }) => this.#quote(name)).join(', '),
      values: columns.map((column) => given.get(column.name) ?? sqlFor(column)).join(', '),
    };
  }

  /** A step that gives the table for a noun its first row. */
  async proposeFirstRow(noun: string): Promise<Step | null> {
    const table = (await this.#listTables()).find(({ name }) => singular(flatten(name)) === noun);
    const { columns = '', values } = table === undefined ? {} : await this.#insertInto(table, new Map(), "'first'");
    if (table === undefined || columns === '') return null;
    const name = this.#quote(table.name);
    const text = `INSERT INTO ${name} (${columns}) SELECT ${values} FROM (SELECT 1) AS one WHERE NOT EXISTS (SELECT 1 FROM ${name})`;
    return { kind: 'sql', text, values: [] };
  }

  /** Steps of which one may store an account with this address and the made-up password, the likeliest first. */
  async proposeAccounts(email: Expression): Promise<Step[]> {
    const table = (await this.#listTables()).find(({ columns }) => columns.some(isPasswordColumn) && columns.some(isLoginColumn));
    if (table === undefined) {
      const document = (stored: string) => object({ email, username: email, name: literal('Ann'), password: literal(stored) });
      const command = (stored: string) => object({ insert: literal('users'), documents: { kind: 'list', items: [document(stored)] } });
      return this.#service.mongodb === undefined ? [] : STORED_PASSWORDS.map((stored) => ({ kind: 'mongodb', command: command(stored) }));
    }
    const given = new Map(
      table.columns.flatMap(
        (name) => (isLoginColumn(name) ? [[name, 'login']] : isPasswordColumn(name) ? [[name, 'secret']] : []) as [string, string][],
      ),
    );
    const { columns, values } = await this.#insertInto(table, given, 'login');
    const [login, stored] = [1, 2].map((number) => (this.#isMysql ? '?' : `$${number}::text`));
    const text = `INSERT INTO ${this.#quote(table.name)} (${columns}) SELECT ${values} FROM (SELECT ${login} AS login, ${stored} AS secret) AS account`;
    return STORED_PASSWORDS.map((password) => ({ kind: 'sql', text, values: [email, literal(password)] }));
  }
}
