/**
 * `lightcone/yjs`: texts and rich documents of Yjs, as replicated types like all others. `Replication` carries them, and
 * editors for Yjs bind to `doc`. An update is read completely before it changes anything.
 */
import * as Y from 'yjs';
import { checkFields, copyValue, LightconeError, type OptionFields } from '../../base/core/index.ts';
import {
  type DocumentChange,
  MERGE_FIELDS,
  type MergeOptions,
  makerOf,
  OWNERSHIP_TEST,
  type OwnershipTest,
  type Replicated,
  refuseOther,
  withMaker,
} from '../crdt/index.ts';
import { logError } from './errors.ts';
import { alignContent, detach } from './yjs-content.ts';
import { Savepoint } from './yjs-rollback.ts';
import { type DecodedUpdate, decodeUpdate, hasNews } from './yjs-updates.ts';

export interface SharedOptions {
  /** An existing document, such as that of an editor. It must come from the copy of Yjs that `import` loads. */
  readonly doc?: Y.Doc;
  /** A fixed id for repeatable simulations. It must differ for each replica and each start. By default Yjs draws one. */
  readonly clientId?: number;
}

const SHARED_FIELDS: OptionFields<SharedOptions> = { doc: { otherNames: ['document', 'ydoc'], method: 'transact' }, clientId: 'refuse' };

/** Beyond this many updates that nobody has taken, the next change is the whole state. */
const MAX_UNSENT = 1000;

function checkOptions(doc: Y.Doc, clientId: number): void {
  // Yjs tells its types apart by their classes, so it silently drops what another copy of it has made.
  if (!(doc instanceof Y.Doc))
    throw new LightconeError(
      'LC_USAGE',
      "doc is not a Y.Doc of the copy of Yjs that lightcone uses: install one version, and load it with import('yjs'), not with require",
      {},
    );
  if (!Number.isSafeInteger(clientId) || clientId < 0)
    throw new LightconeError('LC_USAGE', `clientId is ${String(clientId)}: use a whole number from 0`, {});
}

/** Yjs chooses an encoding by a value's `constructor`, and throws before it stores a value for which it has none. */
function explainRefusal(error: unknown): unknown {
  if (!(error instanceof Error) || !error.message.startsWith('Unexpected content type')) return error;
  const message =
    'a value is of a type that Yjs cannot store, such as a Buffer, an instance of a class or an object with a field named constructor: use plain data or a Uint8Array';
  return new LightconeError('LC_VALUE', message, {}, error);
}

const MOVED_TYPE =
  'a shared type was inserted a second time: to move it, insert its clone() and delete the original; after a failed edit, create a new one';
const ASYNC_EDIT =
  'the function passed to edit returned a promise, so it is not one change and is not rolled back if it fails: await first, then edit';

/**
 * A document with any types of Yjs. `read` computes its value. Other replicas cannot apply an update before all earlier ones of its
 * author, so a local update that neither `edit` nor `onEdit` has handed out becomes part of the next change.
 */
export class SharedDocument<V> implements Replicated<V, DocumentChange> {
  readonly doc: Y.Doc;
  readonly #read: (doc: Y.Doc) => V;
  readonly #listeners = new Set<(change: DocumentChange) => void>();
  /** Updates that no change has included yet. */
  #unsent: Uint8Array[] | 'everything';
  /** Some of them came after the last change that was handed out. */
  #hasEdits = false;
  #isEditing = false;
  /** While the function of an edit runs: the updates that were merged or handed out. Others have them, so a rollback must keep them. */
  #exchanged: Uint8Array[] | null = null;

  /** Throws LC_USAGE for a document of a second copy of Yjs. */
  constructor(read: (doc: Y.Doc) => V, options: SharedOptions = {}) {
    checkFields('SharedDocument', options, SHARED_FIELDS);
    const { doc = new Y.Doc(), clientId = doc.clientID } = options;
    checkOptions(doc, clientId);
    this.doc = doc;
    doc.clientID = clientId;
    this.#read = read;
    this.#unsent = doc.store.clients.size > 0 ? 'everything' : [];
    // What an editor writes cannot be refused, but it can be made equal on all replicas.
    doc.on('beforeObserverCalls', (transaction) => {
      if (transaction.local) alignContent(transaction, 'altered');
    });
    doc.on('update', (update, origin, _, { local }) => {
      if (origin === this && !local && !this.#isEditing) return;
      this.#keep(update);
      this.#hasEdits = true;
    });
    // Not in 'update': an exception there leaves the transaction open, and the document never reports an update again.
    doc.on('afterAllTransactions', () => {
      if (this.#hasEdits && !this.#isEditing) this.#report();
    });
  }

  get value(): V {
    return detach(this.#read(this.doc)) as V;
  }

  /**
   * Everything that `work` does to the document is one change. If `work` throws, its edits are rolled back. The same happens, with
   * LC_VALUE, if it writes a value that other replicas would read differently.
   */
  edit(work: (doc: Y.Doc) => void): DocumentChange {
    const wasEditing = this.#isEditing;
    this.#isEditing = true;
    try {
      this.#transactOrRollBack(work);
      // The outer edit returns the change of both.
      return this.#exchanged === null ? this.#take() : { type: 'yjs', update: Y.mergeUpdates([]) };
    } finally {
      this.#isEditing = wasEditing;
    }
  }

  #transactOrRollBack(work: (doc: Y.Doc) => void): void {
    const { doc } = this;
    const isNew = doc._transaction === null;
    this.#transact(true, (transaction) => {
      const savepoint = new Savepoint(transaction, isNew);
      const outer = this.#exchanged;
      const exchanged: Uint8Array[] = [];
      this.#exchanged = exchanged;
      try {
        if ((work(doc) as unknown) instanceof Promise) logError(new LightconeError('LC_USAGE', ASYNC_EDIT, {}));
        const problem = savepoint.hasMovedType ? MOVED_TYPE : alignContent(transaction, 'all');
        if (problem !== null) throw new LightconeError('LC_VALUE', problem, {});
        savepoint.release();
      } catch (error) {
        const isMove = error instanceof TypeError && savepoint.hasMovedType;
        savepoint.rollBack();
        const { local } = transaction;
        for (const update of exchanged) Y.applyUpdate(doc, update, this);
        transaction.local = local;
        throw isMove ? new LightconeError('LC_VALUE', MOVED_TYPE, {}, error) : explainRefusal(error);
      } finally {
        outer?.push(...exchanged);
        this.#exchanged = outer;
      }
    });
  }

  /** After an exception in a listener for 'update', Yjs leaves the transaction unfinished and would never report an update again. */
  #transact(isLocal: boolean, work: (transaction: Y.Transaction) => void): void {
    const { doc } = this;
    const isOutermost = doc._transactionCleanups.length === 0;
    try {
      Y.transact(doc, work, this, isLocal);
    } finally {
      if (isOutermost && doc._transactionCleanups.length > 0) {
        doc._transactionCleanups = [];
        this.#unsent = 'everything';
      }
    }
  }

  /** Reports the changes of an editor, but not those that `edit` returns or `merge` receives. Returns a function that stops the reports. */
  onEdit(tell: (change: DocumentChange) => void): () => void {
    const listener = (change: DocumentChange): void => tell(change);
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  /** Throws LC_DELTA, and changes nothing, if Yjs cannot have written the update. What an observer throws is logged. */
  merge({ type, update }: DocumentChange, options: MergeOptions = {}): boolean {
    checkFields('merge', options, MERGE_FIELDS);
    const { saved = false } = options;
    refuseOther(type, 'yjs');
    // Yjs keeps views of binary content.
    const copy = new Uint8Array(update);
    const decoded = decodeUpdate(copy);
    // If its own saved data has this client id, Yjs goes on under a new one.
    if (!saved) this.#refuseTwin(decoded);
    const isNew = hasNews(this.doc, decoded);
    let isApplied = false;
    try {
      // Observers run when the transaction ends.
      this.#transact(false, () => {
        Y.applyUpdate(this.doc, copy, this);
        isApplied = true;
        this.#exchanged?.push(copy);
      });
    } catch (error) {
      if (!isApplied) {
        // Part of it may be in the document, and the caller neither saves nor forwards it.
        this.#keep(copy);
        throw error;
      }
      // The caller must save and forward the update now: a retry would find nothing new.
      logError(error);
    }
    return isNew;
  }

  state(): DocumentChange {
    const update = Y.encodeStateAsUpdate(this.doc);
    this.#exchanged?.push(update.slice());
    return withMaker({ type: 'yjs', update }, this.doc);
  }

  /** @internal */
  [OWNERSHIP_TEST](): OwnershipTest<DocumentChange> {
    return (change) => makerOf(change) === this.doc || this.#includes(change);
  }

  #includes(change: DocumentChange): boolean {
    const decoded = decodeUpdate(change.update);
    const { clientID } = this.doc;
    const maker = makerOf(change);
    // Two documents with one client id give the same ids to different content. Yjs replaces the id of one that merges the other's.
    const isOfTwin = maker instanceof Y.Doc && maker.clientID === clientID;
    if (isOfTwin && (decoded.ds.clients.has(clientID) || decoded.structs.some(({ id }) => id.client === clientID))) return false;
    return !hasNews(this.doc, decoded);
  }

  #keep(update: Uint8Array): void {
    if (this.#unsent !== 'everything' && this.#unsent.push(update) > MAX_UNSENT) this.#unsent = 'everything';
  }

  #take(): DocumentChange {
    const unsent = this.#unsent;
    this.#unsent = [];
    this.#hasEdits = false;
    return unsent === 'everything' ? this.state() : withMaker({ type: 'yjs', update: Y.mergeUpdates(unsent) }, this.doc);
  }

  #report(): void {
    if (this.#listeners.size === 0) return;
    const change = this.#take();
    try {
      for (const listener of [...this.#listeners]) listener(change);
    } catch (error) {
      this.#keep(change.update);
      throw error;
    }
  }

  #refuseTwin({ structs }: DecodedUpdate): void {
    const { clientID, store } = this.doc;
    const own = Y.getState(store, clientID);
    if (structs.some(({ id, length }) => id.client === clientID && id.clock + length > own))
      throw new LightconeError(
        'LC_DELTA',
        `an update has changes of client ${clientID} that it never made: do two replicas share this number?`,
        { clientId: clientID },
      );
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

  /** Throws LC_VALUE, and changes nothing, for a text with a lone surrogate. */
  insert(at: number, text: string): DocumentChange {
    this.#within(at, 0);
    if (typeof copyValue(text, 'text') !== 'string')
      throw new LightconeError('LC_VALUE', `text is of type ${typeof text}: use a string`, {});
    return this.edit(() => this.text.insert(at, text));
  }

  /** If only half of a surrogate pair is deleted, the other half becomes U+FFFD on all replicas. */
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
