/**
 * The keys that a node knows: its own secret key and the public keys of the group. A new key is announced with a
 * signature of the old one. The old key stays valid for a grace period, because messages with its proofs may be in
 * transit, and is then refused. Proofs contain the number of their key.
 */
import { checkFields, LightconeError, type NodeId, type OptionFields, type Value } from '../../base/core/index.ts';
import type { AsyncEngine, Engine } from './engine.ts';
import { checkPublicKey, NodeKey, type PublicKey, publicKeyOf } from './node-key.ts';
import { SIGNATURE_BYTES, unframed } from './proof-format.ts';
import type { Domain } from './signed-bytes.ts';

export interface KeyringOptions {
  readonly id: NodeId;
  readonly key: NodeKey;
  readonly domain: Domain;
  /** The public keys of the other nodes. The node itself may be included. */
  readonly others: ReadonlyMap<NodeId, PublicKey>;
  /** How long a key stays valid after the next one was announced. The default is 60,000. */
  readonly graceMs?: number;
  /** A clock in milliseconds, from any start. The default is the system's clock. */
  readonly clock?: () => number;
  /** Shared secrets of 32 bytes by node, which replace those of X25519. */
  readonly sharedSecrets?: ReadonlyMap<NodeId, Uint8Array>;
}

const KEYRING_FIELDS: OptionFields<KeyringOptions> = {
  id: 'refuse',
  key: 'refuse',
  domain: 'refuse',
  others: 'refuse',
  graceMs: 'refuse',
  clock: 'warn',
  sharedSecrets: 'refuse',
};

interface Known<K> {
  readonly key: K;
  /** Refused from then on; Infinity for the newest. */
  until: number;
}

/** The announcement of a node's next key: `{ node, key, signature }`, signed with the previous key. */
export type Announcement = Value;

const GRACE_MS = 60_000;
/** Older ones are forgotten, whatever their grace. */
const MOST_KEPT = 4;

export class Keyring {
  readonly id: NodeId;
  readonly domain: Domain;
  readonly graceMs: number;
  readonly sharedSecrets: ReadonlyMap<NodeId, Uint8Array>;
  /** Ascending, the node itself included. */
  readonly members: readonly NodeId[];
  readonly #clock: () => number;
  /** Newest last. */
  readonly #own: Known<NodeKey>[];
  readonly #others = new Map<NodeId, Known<PublicKey>[]>();

  /** @throws LC_KEY naming the key that cannot be used */
  constructor(options: KeyringOptions) {
    checkFields('Keyring', options, KEYRING_FIELDS);
    const { id, key, domain, others, graceMs = GRACE_MS, clock = Date.now, sharedSecrets = new Map() } = options;
    if (!(key instanceof NodeKey)) throw new LightconeError('LC_KEY', `node ${id} has no key of its own`, { id });
    this.id = id;
    this.domain = domain;
    this.graceMs = graceMs;
    this.sharedSecrets = sharedSecrets;
    this.#clock = clock;
    this.#own = [{ key, until: Number.POSITIVE_INFINITY }];
    for (const [node, known] of others) {
      checkPublicKey(known);
      if (node !== id) this.#others.set(node, [{ key: known, until: Number.POSITIVE_INFINITY }]);
    }
    this.members = [...this.#others.keys(), id].sort((a, b) => a - b);
  }

  /** The key that this node signs with. */
  get current(): NodeKey {
    return (this.#own.at(-1) as Known<NodeKey>).key;
  }

  /** This node's valid keys, newest first. Other nodes may not have received the newest yet. */
  ownKeys(): readonly NodeKey[] {
    const now = this.#clock();
    return this.#own.flatMap(({ key, until }) => (now < until ? [key] : [])).reverse();
  }

  /** The newest key of a node, or null if the node is unknown. */
  newest(node: NodeId): PublicKey | null {
    return node === this.id ? this.current.publicKey : (this.#others.get(node)?.at(-1)?.key ?? null);
  }

  /** A node's key with this number, if it is still valid. */
  counting(node: NodeId, number: number): PublicKey | null {
    const now = this.#clock();
    if (node === this.id) return this.ownKeys().find((key) => key.number === number)?.publicKey ?? null;
    const found = this.#others.get(node)?.find(({ key }) => key.number === number);
    return found !== undefined && now < found.until ? found.key : null;
  }

  /** @throws LC_KEY unless its number is above the current one's */
  rotate(next: NodeKey): void {
    if (next.number <= this.current.number)
      throw new LightconeError('LC_KEY', `key ${next.number} does not follow key ${this.current.number} of node ${this.id}`, {
        id: this.id,
      });
    supersede(this.#own, next, this.#clock() + this.graceMs);
  }

  /** Adopts another node's next key, which its previous key signed. Returns false if it does not follow that key. */
  supersede(node: NodeId, next: PublicKey): boolean {
    const known = this.#others.get(node);
    if (known === undefined || next.number <= (known.at(-1) as Known<PublicKey>).key.number) return false;
    supersede(known, next, this.#clock() + this.graceMs);
    return true;
  }

  /**
   * Adopts another node's next key that a protocol announced with a valid `proof`. The proof must be made with the
   * newest key of that node, because an older key may have leaked. Returns false if the key is invalid or does not
   * follow the newest one.
   */
  take(node: NodeId, next: Value, proof: Value): boolean {
    const key = publicKeyOf(next);
    const by = unframed(proof, SIGNATURE_BYTES);
    return key !== null && by !== null && by.number === this.newest(node)?.number && this.supersede(node, key);
  }

  toString(): string {
    return `Keyring(node ${this.id}, key ${this.current.number}, ${this.members.length} members, secrets not shown)`;
  }

  toJSON(): string {
    return this.toString();
  }

  [Symbol.for('nodejs.util.inspect.custom')](): string {
    return this.toString();
  }
}

function supersede<K>(known: Known<K>[], key: K, oldUntil: number): void {
  const last = known.at(-1) as Known<K>;
  last.until = Math.min(last.until, oldUntil);
  known.push({ key, until: Number.POSITIVE_INFINITY });
  if (known.length > MOST_KEPT) known.shift();
}

const announced = (node: NodeId, { number, signing, exchange }: PublicKey): Value => ({
  type: 'new-key',
  node,
  key: { number, signing, exchange },
});

/** Replaces this node's key by `next` and returns the announcement, signed with the old key. */
export function announce(keyring: Keyring, engine: Engine, next: NodeKey): Announcement {
  const signature = engine.sign(announced(engine.id, next.publicKey), 'signature');
  keyring.rotate(next);
  return { node: engine.id, key: { ...next.publicKey }, signature };
}

/** Like `announce`, for an AsyncEngine. */
export async function announceAsync(keyring: Keyring, engine: AsyncEngine, next: NodeKey): Promise<Announcement> {
  const signature = await engine.sign(announced(engine.id, next.publicKey), 'signature');
  keyring.rotate(next);
  return { node: engine.id, key: { ...next.publicKey }, signature };
}

/** A key in its grace may have leaked, which is why it was replaced: only the newest vouches for the next. */
function readAnnouncement(
  keyring: Keyring,
  value: Value,
): { readonly node: NodeId; readonly key: PublicKey; readonly signature: Value } | null {
  if (value === null || typeof value !== 'object' || Array.isArray(value) || value instanceof Uint8Array) return null;
  const { node, key, signature } = value as { readonly [name: string]: Value | undefined };
  const read = publicKeyOf(key);
  if (typeof node !== 'number' || read === null || signature === undefined) return null;
  const by = unframed(signature, SIGNATURE_BYTES);
  return by === null || by.number !== keyring.newest(node)?.number ? null : { node, key: read, signature };
}

/** Adopts another node's new key if its previous key signed it. Returns false for anything else. */
export function acceptAnnouncement(keyring: Keyring, engine: Engine, value: Value): boolean {
  const said = readAnnouncement(keyring, value);
  if (said === null || !engine.verify(said.node, announced(said.node, said.key), said.signature, 'signature')) return false;
  return keyring.supersede(said.node, said.key);
}

/** Like `acceptAnnouncement`, for an AsyncEngine. */
export async function acceptAnnouncementAsync(keyring: Keyring, engine: AsyncEngine, value: Value): Promise<boolean> {
  const said = readAnnouncement(keyring, value);
  if (said === null || !(await engine.verify(said.node, announced(said.node, said.key), said.signature, 'signature'))) return false;
  return keyring.supersede(said.node, said.key);
}
