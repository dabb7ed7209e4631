/**
 * Two operations of Yjs 13 overwrite something without a trace: splitting a surrogate pair replaces both halves with U+FFFD, and
 * inserting a shared type forgets where it was. This file wraps the two methods, so that an edit can restore what they overwrote.
 * The wrappers only take notes: they change nothing for other users of Yjs.
 */
import * as Y from 'yjs';

export type TypePlace = Pick<Y.AbstractType<unknown>, 'doc' | '_item'>;

/** By the content that begins with the second half. */
const splitPairs = new WeakMap<object, string>();
const earlierPlaces = new WeakMap<object, TypePlace>();
let isWrapped = false;

export function noteOverwritten(): void {
  if (isWrapped) return;
  isWrapped = true;
  const { splice } = Y.ContentString.prototype;
  Y.ContentString.prototype.splice = function (this: Y.ContentString, offset) {
    const pair = (this.str.codePointAt(offset - 1) ?? 0) > 0xffff ? this.str.slice(offset - 1, offset + 1) : null;
    const right = splice.call(this, offset);
    if (pair !== null) splitPairs.set(right, pair);
    return right;
  };
  const { integrate } = Y.ContentType.prototype;
  Y.ContentType.prototype.integrate = function (this: Y.ContentType, transaction, item) {
    const { doc, _item } = this.type;
    if (doc !== null) earlierPlaces.set(this, { doc, _item });
    integrate.call(this, transaction, item);
  };
}

/** Where the item's shared type was before the item was inserted, if it was in a document. */
export const earlierPlaceOf = ({ content }: Y.Item): TypePlace | undefined => earlierPlaces.get(content);

/** Makes one item again of the halves of each split pair that nothing stands between. Other replicas learn nothing of such a split. */
export function rejoinPairs(transaction: Y.Transaction, firstSplit: number): void {
  for (const right of transaction._mergeStructs.slice(firstSplit).reverse()) {
    if (!(right instanceof Y.Item)) continue;
    const { left, content, id } = right;
    const pair = splitPairs.get(content);
    if (pair === undefined || left === null || !Y.compareIDs(left.lastId, right.origin) || left.deleted !== right.deleted) continue;
    if (!(left.content instanceof Y.ContentString && content instanceof Y.ContentString)) continue;
    splitPairs.delete(content);
    const structs = transaction.doc.store.clients.get(id.client) ?? [];
    structs.splice(Y.findIndexSS(structs, id.clock), 1);
    left.content.str = left.content.str.slice(0, -1) + pair + content.str.slice(1);
    left.length += right.length;
    left.right = right.right;
    if (right.right !== null) right.right.left = left;
    (left.parent as Y.AbstractType<unknown>)._searchMarker?.splice(0);
  }
}
