/**
 * Adds to a step what the triggers and routines behind it do. Their bodies may be in any language, so only their words are read: a body
 * with a query reads each table that it names, except as the target of a write.
 */
import { getOrCreate, groupBy } from '../../base/core/index.ts';
import type { StoredObject } from '../database-changes/index.ts';
import { type Access, wholeAccess } from '../wire/index.ts';
import type { Outcome, ServiceStep } from './experiment.ts';

/** A name with its qualifiers, and the verb that writes to it. */
const MENTION = /(?:\b(insert|update|delete|replace|merge)\s+(?:into\s+|from\s+)?)?((?:[\p{L}\d_$]+\.)*)([\p{L}\d_$]+)/gu;
const QUERY = /\b(select|perform|join|using|merge)\b|(?<!(delete|distinct)\s+)\bfrom\b/;

const plainText = (body: string): string => body.toLowerCase().replace(/["`]/g, '');
const tableOf = ({ name }: Access): string => name.toLowerCase().split('.').at(-1) as string;
const isTable = ({ kind }: StoredObject): boolean => kind.endsWith('table');

interface Mentions {
  /** The tables and routines that a body names, and the triggers that it may fire. */
  readonly objects: readonly StoredObject[];
  readonly readTables: readonly string[];
}

export class StoredCode {
  readonly #byName: ReadonlyMap<string, readonly StoredObject[]>;
  readonly #mentions = new Map<StoredObject, Mentions>();

  constructor(objects: readonly StoredObject[] = []) {
    this.#byName = groupBy(objects, ({ store, name }) => `${store} ${name}`);
  }

  #parse(store: string, body: string): Mentions {
    const text = plainText(body);
    const named = [...text.matchAll(MENTION)].flatMap(([, verb, qualifier = '', name]) =>
      /^(new|old)\./.test(qualifier) ? [] : (this.#byName.get(`${store} ${name}`) ?? []).map((object) => ({ object, verb })),
    );
    const read = QUERY.test(text) ? named.filter(({ object, verb = 'merge' }) => isTable(object) && verb === 'merge') : [];
    return {
      objects: named.flatMap(({ object, verb }) => (isTable(object) || object.kind === 'routine' || verb !== undefined ? object : [])),
      readTables: read.map(({ object }) => object.name),
    };
  }

  #mentionsOf(object: StoredObject): Mentions {
    return getOrCreate(this.#mentions, object, () => this.#parse(object.store, object.body));
  }

  #reachableFrom(objects: readonly StoredObject[]): readonly StoredObject[] {
    const reached = new Set(objects);
    for (const object of reached) for (const next of this.#mentionsOf(object).objects) reached.add(next);
    return [...reached];
  }

  /** The table of the access, and the triggers that it fires. */
  #objectsOf(peer: string, access: Access): readonly StoredObject[] {
    const events = access.insert === 'upsert' ? ['insert', 'update'] : [access.action];
    return this.#byName.get(`${peer} ${tableOf(access)}`)?.filter((object) => isTable(object) || events.includes(object.kind)) ?? [];
  }

  #annotateStep(step: ServiceStep): ServiceStep {
    const { peer, accesses, reads, sql = '[""]' } = step;
    const direct = accesses.flatMap((access) => this.#objectsOf(peer, access));
    const fired = this.#reachableFrom(direct);
    // Dynamic SQL in a trigger mostly asks for the trigger's own table.
    const dynamic = fired.some(({ body }) => /\bexecute\b.*\bselect\b/is.test(body)) ? direct.map(({ name }) => name) : [];
    const tables = [...new Set([...fired.flatMap((object) => this.#mentionsOf(object).readTables), ...dynamic])];
    const [text = ''] = reads.includes(`${peer} *`) ? (JSON.parse(sql) as readonly [string]) : [];
    const all = [...fired, ...this.#reachableFrom(this.#parse(peer, text).objects)];
    const commits = [text, ...all.map(({ body }) => body)].some((body) => /\bcommit(\s+and\s[\w\s]+)?\s*;/i.test(body));
    const commitsEarly = commits || all.some(({ kind }) => kind === 'nontransactional table');
    const marked: ServiceStep = commitsEarly ? { ...step, commitsEarly } : step;
    if (tables.length === 0) return marked;
    const { isPlainInsert: _, ...rest } = marked;
    return {
      ...rest,
      hasReadingTrigger: true,
      reads: [...reads, ...tables.map((table) => `${peer} ${table}`)],
      accesses: [...accesses, ...tables.map((table) => ({ ...wholeAccess(table, false), isWhole: false }))],
    };
  }

  annotate(outcome: Outcome): Outcome {
    return { ...outcome, steps: outcome.steps.map((step) => this.#annotateStep(step)) };
  }
}
