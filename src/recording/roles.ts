/** Names the requests of a recording, and tells which of them are operations. */
import { getOrCreate } from '../core/index.ts';
import { contentTypeOf, type Effect, type Entry } from './entry.ts';
import { isReading, nameOfRequest } from './names.ts';
import { refusalOf } from './refusals.ts';
import { serverActionsIn } from './values/answer-values.ts';

export interface Role {
  /** Unique within the recording. */
  readonly name: string;
  /** The same for requests to one route or procedure. */
  readonly kind: string;
  readonly isReading: boolean;
  readonly isRefused: boolean;
  readonly isLogout: boolean;
}

const LOGOUT = /(log|sign)(out|off)|^(delete|destroy)(Auth|User)?Session$/i;

const keyOf = ({ kind, place }: Effect): string => `${kind} ${place}`;

/** Takes the entries in their order. */
export class Roles {
  readonly #roles = new Map<Entry, Role>();
  readonly #actions = new Map<string, string>();
  readonly #taken: Set<string>;
  readonly #counts = new Map<string, number>();
  /** For each effect of a reading request: the first request of each kind that had it. */
  readonly #readers = new Map<string, Map<string, Entry>>();

  /** `takenNames` are those of the operations that were written by hand. */
  constructor(takenNames: readonly string[] = []) {
    this.#taken = new Set(takenNames);
  }

  #claim(wanted: string): string {
    let [name, count] = [wanted, this.#counts.get(wanted) ?? 1];
    while (this.#taken.has(name) || name in Object.prototype) name = `${wanted}${++count}`;
    this.#counts.set(wanted, count);
    this.#taken.add(name);
    return name;
  }

  add(entry: Entry): Role {
    const { request, response, effects = [] } = entry;
    if (contentTypeOf(response).includes('javascript'))
      for (const [id, name] of serverActionsIn(response.body)) this.#actions.set(id, name);
    const [kind, reads] = [nameOfRequest(request, this.#actions), isReading(request)];
    // The page of a form often has the route of its action, which is to get the plain name.
    const wanted = reads && !/^(get|list)/.test(kind) ? `get${kind.charAt(0).toUpperCase()}${kind.slice(1)}` : kind;
    const isLogout = LOGOUT.test(kind);
    const refusal = refusalOf(request, response, isLogout ? response : undefined);
    const role = { name: this.#claim(entry.name ?? wanted), kind, isReading: reads, isRefused: refusal !== null, isLogout };
    this.#roles.set(entry, role);
    for (const effect of reads ? effects : [])
      getOrCreate(
        getOrCreate(this.#readers, keyOf(effect), () => new Map()),
        kind,
        () => entry,
      );
    return role;
  }

  /** Whether several kinds of reading request have the effect, as when each extends a session. */
  isAmbient(effect: Effect): boolean {
    return (this.#readers.get(keyOf(effect))?.size ?? 0) > (effect.kind === 'cache' ? 0 : 1);
  }

  /** Later entries may show that the effects of a reading request are ambient. */
  isOperation(entry: Entry): boolean {
    const { kind, isReading, isRefused } = this.#roles.get(entry) as Role;
    const { effects } = entry;
    if (effects === undefined) return !isReading && !isRefused;
    const own = effects.filter((effect) => !this.isAmbient(effect));
    if (isRefused && (own.length === 0 || entry.response.status >= 500)) return false;
    return isReading ? own.some((effect) => this.#readers.get(keyOf(effect))?.get(kind) === entry) : effects.length > 0;
  }
}
