/** Reads an update of Yjs before it is applied: whether Yjs can have written it, and whether a document has all of it already. */
import * as Y from 'yjs';
import { getOrCreate, LightconeError } from '../../base/core/index.ts';

export type DecodedUpdate = ReturnType<typeof Y.decodeUpdate>;
type Struct = DecodedUpdate['structs'][number];

/** The clocks of one client from `clock` to before `clock + len`. */
interface Range {
  readonly clock: number;
  readonly len: number;
}
type Ranges = ReadonlyMap<number, readonly Range[]>;

/** Detects updates that Yjs accepts but fails on later: parts of length 0, and parts that refer to later neighbours. */
function isPossible(struct: Struct): boolean {
  const { id, length } = struct;
  const besides = struct instanceof Y.Item ? [struct.origin, struct.rightOrigin, struct.parent] : [];
  return length > 0 && !besides.some((other) => other instanceof Y.ID && other.client === id.client && other.clock >= id.clock);
}

/** Throws LC_DELTA if Yjs cannot have written the update. */
export function decodeUpdate(update: Uint8Array): DecodedUpdate {
  const damaged = (cause?: unknown): never => {
    const { length } = update;
    throw new LightconeError('LC_DELTA', `an update of ${length} bytes is damaged: Yjs cannot read it`, { length }, cause);
  };
  let decoded: DecodedUpdate;
  try {
    decoded = Y.decodeUpdate(update);
  } catch (error) {
    return damaged(error);
  }
  const deleted = [...decoded.ds.clients.values()].flat();
  return decoded.structs.every(isPossible) && deleted.every(({ len }) => len > 0) ? decoded : damaged();
}

function insertionsOf(structs: readonly Struct[]): Ranges {
  const ranges = new Map<number, Range[]>();
  for (const struct of structs) {
    // A skip stands for a gap in the update.
    if (struct instanceof Y.Skip) continue;
    const { client, clock } = struct.id;
    const own = getOrCreate(ranges, client, () => []);
    own.push({ clock, len: struct.length });
  }
  return ranges;
}

/** Whether `held` includes every clock of `wanted` from `start` on. */
function covers(held: readonly Range[], wanted: readonly Range[], start: number): boolean {
  const byClock = (a: Range, b: Range): number => a.clock - b.clock;
  const sorted = held.toSorted(byClock);
  let next = 0;
  let covered = start;
  for (const { clock, len } of wanted.toSorted(byClock)) {
    covered = Math.max(covered, clock);
    for (let range = sorted[next]; range !== undefined && range.clock <= covered; range = sorted[++next])
      covered = Math.max(covered, range.clock + range.len);
    if (covered < clock + len) return false;
  }
  return true;
}

/** Whether some of `ranges` is neither in the document nor among those that wait for a gap to close. */
function exceeds(doc: Y.Doc, ranges: Ranges, readPending: () => Ranges): boolean {
  let pending: Ranges | undefined;
  for (const [client, own] of ranges) {
    const applied = Y.getState(doc.store, client);
    if (own.every(({ clock, len }) => clock + len <= applied)) continue;
    pending ??= readPending();
    if (!covers(pending.get(client) ?? [], own, applied)) return true;
  }
  return false;
}

function deletesContent(doc: Y.Doc, client: number, { clock, len }: Range): boolean {
  if (clock >= Y.getState(doc.store, client)) return false;
  const structs = doc.store.clients.get(client) ?? [];
  let index = Y.findIndexSS(structs, clock);
  for (let struct = structs[index]; struct !== undefined && struct.id.clock < clock + len; struct = structs[++index])
    if (!struct.deleted) return true;
  return false;
}

/**
 * Whether the update has an insertion or deletion that the document lacks. What arrived after a gap is not visible yet, but counts.
 * The bytes in which Yjs keeps it cannot be compared instead: they also change when a known update arrives again.
 */
export function hasNews(doc: Y.Doc, { structs, ds }: DecodedUpdate): boolean {
  const { pendingStructs, pendingDs } = doc.store;
  return (
    exceeds(doc, insertionsOf(structs), () =>
      insertionsOf(pendingStructs === null ? [] : Y.decodeUpdateV2(pendingStructs.update).structs),
    ) ||
    exceeds(doc, ds.clients, () => (pendingDs === null ? new Map() : Y.decodeUpdateV2(pendingDs).ds.clients)) ||
    [...ds.clients].some(([client, ranges]) => ranges.some((range) => deletesContent(doc, client, range)))
  );
}
