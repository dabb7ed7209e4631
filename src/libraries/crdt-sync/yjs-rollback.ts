/**
 * Takes edits back before their transaction ends, while no other replica and no observer has seen them. Yjs itself can only undo
 * by inserting copies, which hide what others do to the originals at the same time. So this unlinks the new items, and revives
 * the deleted ones, in the structures of Yjs 13. `yjs-rollback.test.ts` compares the result with a document that was never edited.
 */
import * as Y from 'yjs';
import { earlierPlaceOf, noteOverwritten, rejoinPairs } from './yjs-overwritten.ts';

type SharedType = Y.AbstractType<unknown>;

/** The types that failed edits have created. Their content is gone. */
const discarded = new WeakSet<SharedType>();

const parentOf = (item: Y.Item): SharedType => item.parent as SharedType;
const typeIn = (struct: Y.Item | Y.GC): SharedType | null =>
  struct instanceof Y.Item && struct.content instanceof Y.ContentType ? struct.content.type : null;

/** The item's share in the length of its parent changes. Cached positions in the parent are then wrong. */
function changeLength(item: Y.Item, sign: 1 | -1): void {
  const parent = parentOf(item);
  if (item.parentSub === null && item.countable) parent._length += sign * item.length;
  parent._searchMarker?.splice(0);
}

function unlink(item: Y.Item): void {
  const { left, right, parentSub } = item;
  const parent = parentOf(item);
  changeLength(item, -1);
  if (right !== null) right.left = left;
  if (left !== null) left.right = right;
  else if (parentSub === null) parent._start = right;
  if (parentSub === null || right !== null) return;
  if (left === null) parent._map.delete(parentSub);
  else parent._map.set(parentSub, left);
}

/** A moved type gets its place back. A new one leaves the document, so that no later edit refers to it. */
function restoreType(struct: Y.Item | Y.GC): void {
  const type = typeIn(struct);
  if (type === null) return;
  const place = earlierPlaceOf(struct as Y.Item);
  if (place === undefined) discarded.add(type);
  Object.assign(type, place ?? { doc: null, _item: null });
}

/** A moment inside an open transaction. */
export class Savepoint {
  readonly #transaction: Y.Transaction;
  readonly #clocks: ReadonlyMap<number, number>;
  /** By client. Until the transaction ends, Yjs only appends to its deletions. */
  readonly #deletionCounts: ReadonlyMap<number, number>;
  readonly #splitCount: number;
  readonly #fields: Partial<Y.Transaction>;
  readonly #pending: Partial<Y.Doc['store']>;

  /** `isNew`: the transaction has just begun. */
  constructor(transaction: Y.Transaction, isNew: boolean) {
    const { store } = transaction.doc;
    const { pendingStructs, pendingDs } = store;
    noteOverwritten();
    this.#transaction = transaction;
    this.#splitCount = transaction._mergeStructs.length;
    this.#clocks = isNew
      ? transaction.beforeState
      : new Map([...store.clients.keys()].map((client) => [client, Y.getState(store, client)]));
    this.#deletionCounts = new Map([...transaction.deleteSet.clients].map(([client, { length }]) => [client, length]));
    this.#fields = {
      local: transaction.local,
      changed: new Map([...transaction.changed].map(([type, keys]) => [type, new Set(keys)])),
      subdocsAdded: new Set(transaction.subdocsAdded),
      subdocsRemoved: new Set(transaction.subdocsRemoved),
      subdocsLoaded: new Set(transaction.subdocsLoaded),
    };
    this.#pending = { pendingDs, pendingStructs: pendingStructs && { ...pendingStructs, missing: new Map(pendingStructs.missing) } };
  }

  /** Whether a shared type was inserted a second time, which Yjs cannot represent. */
  get hasMovedType(): boolean {
    const { store, clientID } = this.#transaction.doc;
    const structs = store.clients.get(clientID) ?? [];
    return structs.slice(this.#firstNew(clientID)).some((struct) => {
      const type = typeIn(struct);
      return type !== null && (discarded.has(type) || earlierPlaceOf(struct as Y.Item) !== undefined);
    });
  }

  /** Ends an edit that stays. */
  release(): void {
    rejoinPairs(this.#transaction, this.#splitCount);
  }

  rollBack(): void {
    const transaction = this.#transaction;
    const { store } = transaction.doc;
    this.#reviveDeleted();
    const removed = [...store.clients].flatMap(([client, structs]) => structs.splice(this.#firstNew(client)));
    for (const [client, { length }] of store.clients) if (length === 0) store.clients.delete(client);
    for (const struct of removed) if (struct instanceof Y.Item) unlink(struct);
    for (const struct of removed.reverse()) restoreType(struct);
    this.#forgetRedone();
    Object.assign(store, this.#pending);
    Object.assign(transaction, this.#fields, { _mergeStructs: transaction._mergeStructs.filter(({ id }) => !this.#isNew(id)) });
    rejoinPairs(transaction, this.#splitCount);
  }

  #isNew({ client, clock }: Y.ID): boolean {
    return clock >= (this.#clocks.get(client) ?? 0);
  }

  /** The index of the client's first new struct. */
  #firstNew(client: number): number {
    const structs = this.#transaction.doc.store.clients.get(client) ?? [];
    return structs.findLastIndex(({ id }) => !this.#isNew(id)) + 1;
  }

  #reviveDeleted(): void {
    const { deleteSet, doc } = this.#transaction;
    for (const [client, ranges] of deleteSet.clients) {
      const structs = doc.store.clients.get(client) ?? [];
      for (const { clock, len } of ranges.splice(this.#deletionCounts.get(client) ?? 0))
        for (let i = Y.findIndexSS(structs, clock); (structs[i]?.id.clock ?? Number.POSITIVE_INFINITY) < clock + len; i++) {
          const item = structs[i];
          if (!(item instanceof Y.Item) || !item.deleted) continue;
          item.deleted = false;
          changeLength(item, 1);
        }
      if (ranges.length === 0) deleteSet.clients.delete(client);
    }
  }

  #forgetRedone(): void {
    for (const structs of this.#transaction.doc.store.clients.values())
      for (const struct of structs)
        if (struct instanceof Y.Item && struct.redone !== null && this.#isNew(struct.redone)) struct.redone = null;
  }
}
