/**
 * The messages of a view change, and the decision procedure of the new primary (TOCS 2002, 4.5, figure 4, with
 * conditions A1, A2 and B). A prepared batch needs no transferable proof: a lie about P contradicts what f + 1 other
 * replicas say in Q. Every replica repeats the decision before it takes part in the new view.
 */
import { contentHash, getOrCreate, type NodeId, type Schema, schema, type Value } from '../../base/core/index.ts';
import { type Digest, digestSchema, NULL_DIGEST } from './batch.ts';

/** A signature and its signer. */
export interface Signature {
  readonly node: NodeId;
  readonly signature: Value;
}

/**
 * A checkpoint with the signatures of a quorum, which prove that the state is safe. At seq 0 it is the empty state,
 * without signatures.
 */
export interface StableProof {
  readonly seq: number;
  readonly digest: Digest;
  readonly signatures: readonly Signature[];
}

/**
 * In P: `digest` was prepared at `seq` in `view`, and no batch was prepared there in a later view. In Q: it was
 * pre-prepared there, last in `view`.
 */
export interface Certified {
  readonly seq: number;
  readonly digest: Digest;
  readonly view: number;
}

export interface ViewChange {
  readonly node: NodeId;
  /** The requested view. */
  readonly view: number;
  readonly stable: StableProof;
  /** P and Q, ascending by seq. */
  readonly prepared: readonly Certified[];
  readonly prePrepared: readonly Certified[];
  readonly signature: Value;
}

export interface Chosen {
  readonly seq: number;
  readonly digest: Digest;
}

export interface NewView {
  readonly view: number;
  /** The view changes of a quorum, ascending by node. */
  readonly viewChanges: readonly ViewChange[];
  /** The newest checkpoint of these view changes, from which the new view starts. */
  readonly start: Chosen;
  /** The choice for each sequence number above the checkpoint, up to the last one that may matter. */
  readonly chosen: readonly Chosen[];
  readonly signature: Value;
}

export interface Decision {
  readonly start: StableProof;
  readonly chosen: readonly Chosen[];
}

/** Objects are immutable: what they say is hashed once. */
const contents = new WeakMap<ViewChange | NewView, Value>();

function contentOf<T extends ViewChange | NewView>(of: T, make: (of: T) => Value): Value {
  return getOrCreate(contents, of, () => make(of));
}

export const viewChangeContent = (change: ViewChange): Value =>
  contentOf(change, ({ node, view, stable, prepared, prePrepared }) => [
    'view-change',
    view,
    contentHash([node, stable.seq, stable.digest, flat(prepared), flat(prePrepared)]),
  ]);

export const newViewContent = (newView: NewView): Value =>
  contentOf(newView, ({ view, viewChanges, start, chosen }) => [
    'new-view',
    view,
    contentHash([
      viewChanges.map((change) => [change.node, viewChangeContent(change)]),
      start.seq,
      start.digest,
      chosen.map(({ seq, digest }) => [seq, digest]),
    ]),
  ]);

export const checkpointContent = (seq: number, digest: Digest): Value => ['checkpoint', seq, digest];

const flat = (entries: readonly Certified[]): Value => entries.map(({ seq, digest, view }) => [seq, digest, view]);

/** Returns the newest checkpoint that a view change proves. */
export function startOf(changes: readonly ViewChange[]): StableProof {
  let best = (changes[0] as ViewChange).stable;
  for (const { stable } of changes) if (stable.seq > best.seq) best = stable;
  return best;
}

/**
 * Condition A1: a quorum does not contradict (seq, digest, view). It reports no later view, and no other batch in the
 * same view.
 */
export function supported(changes: readonly ViewChange[], of: Certified, quorum: number): boolean {
  let count = 0;
  for (const { stable, prepared } of changes) {
    if (stable.seq >= of.seq) continue;
    const against = prepared.some(
      ({ seq, digest, view }) => seq === of.seq && (view > of.view || (view === of.view && digest !== of.digest)),
    );
    if (!against) count++;
  }
  return count >= quorum;
}

/**
 * Condition A2: f + 1 replicas have pre-prepared the batch in that view or later. One of them is honest, so the batch
 * exists and clients asked for it.
 */
export function vouchedFor(changes: readonly ViewChange[], of: Certified, weak: number): boolean {
  let count = 0;
  for (const { prePrepared } of changes) {
    if (prePrepared.some(({ seq, digest, view }) => seq === of.seq && digest === of.digest && view >= of.view)) count++;
  }
  return count >= weak;
}

/** Condition B: a quorum has prepared nothing at this number. */
export function untouched(changes: readonly ViewChange[], at: number, quorum: number): boolean {
  let count = 0;
  for (const { stable, prepared } of changes) if (stable.seq < at && !prepared.some(({ seq }) => seq === at)) count++;
  return count >= quorum;
}

/** Returns the last sequence number at which a replica has prepared a batch. */
export function lastPrepared(changes: readonly ViewChange[]): number {
  let last = 0;
  for (const { prepared } of changes) for (const { seq } of prepared) if (seq > last) last = seq;
  return last;
}

const certified: Schema<readonly Certified[]> = schema.list(
  schema.struct<Certified>({ seq: schema.uint, digest: digestSchema, view: schema.uint }),
);

const signatureSchema: Schema<Signature> = schema.struct<Signature>({ node: schema.uint, signature: schema.value });

export const stableProofSchema: Schema<StableProof> = schema.struct<StableProof>({
  seq: schema.uint,
  digest: digestSchema,
  signatures: schema.list(signatureSchema),
});

export const viewChangeSchema: Schema<ViewChange> = schema.struct<ViewChange>({
  node: schema.uint,
  view: schema.uint,
  stable: stableProofSchema,
  prepared: certified,
  prePrepared: certified,
  signature: schema.value,
});

const chosenSchema: Schema<Chosen> = schema.struct<Chosen>({ seq: schema.uint, digest: digestSchema });

export const newViewSchema: Schema<NewView> = schema.struct<NewView>({
  view: schema.uint,
  viewChanges: schema.list(viewChangeSchema),
  start: chosenSchema,
  chosen: schema.list(chosenSchema),
  signature: schema.value,
});

/** The checkpoint of the empty state, which all replicas know. */
export const GENESIS: StableProof = Object.freeze({ seq: 0, digest: NULL_DIGEST, signatures: Object.freeze([]) });
