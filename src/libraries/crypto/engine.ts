/**
 * The engine that answers the `sign` and `verify` effects of a node. There are two kinds with identical proofs, so that
 * nodes with different engines work together. testing.ts contains their conformance suite.
 */
import type { NodeId, Proof, Value } from '../../base/core/index.ts';

/** An engine that answers at once (node:crypto, and the symbolic cryptography of the simulator). */
export interface Engine {
  readonly id: NodeId;
  /** `signature`: Ed25519, 4 + 64 bytes. `authenticator`: 4 bytes and 16 for each other node, ascending. The first 4 number the key. */
  sign(content: Value, proof: Proof): Value;
  /** Never throws. A malformed or unknown proof, or one of another kind, is invalid. */
  verify(signer: NodeId, content: Value, signature: Value, proof: Proof): boolean;
}

/** An engine that answers later (WebCrypto), in any order. */
export interface AsyncEngine {
  readonly id: NodeId;
  sign(content: Value, proof: Proof): Promise<Value>;
  /** Never rejects. */
  verify(signer: NodeId, content: Value, signature: Value, proof: Proof): Promise<boolean>;
}
