/** A write without an effect may have come too late, as for the last seat. It then races with the operation that got there first. */
import type { Entry } from './entry.ts';
import type { Role } from './roles.ts';

/** Each costs a replay. */
const MOST_WINNERS = 3;

/** Takes the requests in their order. The same request is considered once for each winner. */
export class Winners<Request extends Role & { readonly entry: Entry; readonly isOperation: boolean }> {
  readonly #byPath = new Map<string, Request>();
  readonly #byKind = new Map<string, Request>();
  readonly #operations: Request[] = [];
  readonly #seen = new Set<string>();

  /** Returns the earlier operations that may have kept the request from working, the likeliest first. */
  add(request: Request): readonly Request[] {
    const { entry, kind, isAction, isOperation, isRefused, isReading } = request;
    const path = `${kind} ${entry.request.path}`;
    if (!isAction) return [];
    if (isOperation) {
      this.#operations.push(request);
      this.#byPath.set(path, request);
      this.#byKind.set(kind, request);
      return [];
    }
    const others = isRefused && !isReading ? this.#operations.slice(-MOST_WINNERS).toReversed() : [];
    const winners = [...new Set([this.#byPath.get(path), this.#byKind.get(kind), ...others])].filter((each) => each !== undefined);
    const isNew = this.#seen.size < this.#seen.add(JSON.stringify([winners[0]?.name, entry.request])).size;
    return isNew && entry.effects !== undefined ? winners.slice(0, MOST_WINNERS) : [];
  }
}
