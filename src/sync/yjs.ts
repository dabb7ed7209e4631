/**
 * `lightcone/yjs`: texts and rich documents of Yjs, as replicated types like all others. `Replication` carries them, and
 * editors for Yjs bind to `doc`. An update is read completely before it changes anything.
 */
import * as Y from 'yjs';
import { LightconeError } from '../core/index.ts';
import { type DocumentChange, type Replicated, refuseOther } from '../crdt/index.ts';

export interface SharedOptions {
  /** An existing document, such as that of an editor. */
  readonly doc?: Y.Doc;
  /** A fixed id for repeatable simulations. It must differ for each replica and each start. By default Yjs draws one. */
  readonly clientId?: number;
}

type Struct = ReturnType<typeof Y.decodeUpdate>['structs'][number];

/** Reads the changes that arrived after a gap. This is not part of the public types of Yjs. */
const waiting = ({ store: { pendingStructs, pendingDs } }: Y.Doc): readonly (Uint8Array | null)[] => [
  pendingStructs?.update ?? null,
  pendingDs,
];
const isSame = (a: Uint8Array | null, b: Uint8Array | null): boolean =>
  a === b || (a !== null && b !== null && a.length === b.length && a.every((byte, i) => byte === b[i]));

/** A document with any types of Yjs. `read` computes its value. */
export class SharedDocument<V> implements Replicated<V, DocumentChange> {
  readonly doc: Y.Doc;
  readonly #read: (doc: Y.Doc) => V;

  constructor(read: (doc: Y.Doc) => V, { doc = new Y.Doc(), clientId = doc.clientID }: SharedOptions = {}) {
    this.doc = doc;
    doc.clientID = clientId;
    this.#read = read;
  }

  get value(): V {
    return this.#read(this.doc);
  }

  /** Everything that `work` does to the document is one change. */
  edit(work: (doc: Y.Doc) => void): DocumentChange {
    const updates: Uint8Array[] = [];
    const keep = (update: Uint8Array): void => void updates.push(update);
    this.doc.on('update', keep);
    try {
      this.doc.transact(() => work(this.doc), this);
    } finally {
      this.doc.off('update', keep);
    }
    return { type: 'yjs', update: Y.mergeUpdates(updates) };
  }

  /** Reports the changes of an editor, but not those of `edit` and `merge`. Returns a function that stops the reports. */
  onEdit(tell: (change: DocumentChange) => void): () => void {
    const listener = (update: Uint8Array, origin: unknown): void => {
      if (origin !== this) tell({ type: 'yjs', update });
    };
    this.doc.on('update', listener);
    return () => this.doc.off('update', listener);
  }

  /** Throws LC_DELTA, and changes nothing, if Yjs cannot have written the update. */
  merge({ type, update }: DocumentChange): boolean {
    refuseOther(type, 'yjs');
    this.#check(update);
    const before = waiting(this.doc);
    let changed = false;
    const note = (): void => {
      changed = true;
    };
    this.doc.on('update', note);
    try {
      Y.applyUpdate(this.doc, update, this);
    } finally {
      this.doc.off('update', note);
    }
    // What arrived after a gap is not visible yet, and has to reach others all the same.
    return changed || !waiting(this.doc).every((part, i) => isSame(part, before[i] ?? null));
  }

  state(): DocumentChange {
    return { type: 'yjs', update: Y.encodeStateAsUpdate(this.doc) };
  }

  #check(update: Uint8Array): void {
    const { clientID, store } = this.doc;
    const own = Y.getState(store, clientID);
    const forged = structsOf(update).some(({ id, length }) => id.client === clientID && id.clock + length > own);
    if (forged)
      throw new LightconeError(
        'LC_DELTA',
        `an update has changes of client ${clientID} that it never made: do two replicas share this number?`,
        {
          clientId: clientID,
        },
      );
  }
}

/** Detects updates that Yjs accepts but fails on later: parts of length 0, and parts that refer to later neighbours. */
function isPossible(struct: Struct): boolean {
  const { id, length } = struct;
  const besides = struct instanceof Y.Item ? [struct.origin, struct.rightOrigin, struct.parent] : [];
  return length > 0 && !besides.some((other) => other instanceof Y.ID && other.client === id.client && other.clock >= id.clock);
}

function structsOf(update: Uint8Array): readonly Struct[] {
  const damaged = (cause?: unknown): never => {
    throw new LightconeError(
      'LC_DELTA',
      `an update of ${update.length} bytes is damaged: Yjs cannot read it`,
      { length: update.length },
      cause,
    );
  };
  try {
    const { structs, ds } = Y.decodeUpdate(update);
    const deleted = [...ds.clients.values()].flat();
    return structs.every(isPossible) && deleted.every(({ len }) => len > 0) ? structs : damaged();
  } catch (error) {
    return error instanceof LightconeError ? damaged() : damaged(error);
  }
}

/** A text for concurrent editing. Positions count as in JavaScript's strings. */
export class SharedText extends SharedDocument<string> {
  constructor(options?: SharedOptions) {
    super((doc) => doc.getText('text').toString(), options);
  }

  /** For editors that bind to a text of Yjs. */
  get text(): Y.Text {
    return this.doc.getText('text');
  }

  insert(at: number, text: string): DocumentChange {
    this.#within(at, 0);
    return this.edit(() => this.text.insert(at, text));
  }

  delete(at: number, length = 1): DocumentChange {
    this.#within(at, length);
    return this.edit(() => this.text.delete(at, length));
  }

  #within(at: number, length: number): void {
    const whole = Number.isSafeInteger(at) && Number.isSafeInteger(length) && at >= 0 && length >= 0;
    if (!whole || at + length > this.text.length)
      throw new LightconeError('LC_USAGE', `a text of ${this.text.length} characters has no ${length} at ${at}`, { at, length });
  }
}
