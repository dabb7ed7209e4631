/**
 * Unforgeable names for contents: the SHA-256 (FIPS 180-4) of a value's canonical bytes. `digest` is faster, but an
 * attacker can forge it.
 */
import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex } from '@noble/hashes/utils.js';
import { withEncoded } from './codec.ts';
import { LightconeError } from './errors.ts';
import type { Value } from './value.ts';

/** SHA-256 as 64 hexadecimal digits. */
export type Sha256 = (bytes: Uint8Array) => string;

const portable: Sha256 = (bytes) => bytesToHex(sha256(bytes));
let implementation = portable;

/**
 * Uses the SHA-256 of the host's platform, which is several times as fast. The digests are the same.
 * @throws LC_USAGE if the function computes something else
 */
export function useSha256(theirs: Sha256): void {
  const abc = new Uint8Array([97, 98, 99]);
  if (theirs(abc) !== portable(abc)) throw new LightconeError('LC_USAGE', 'the function given as SHA-256 returns a wrong digest of "abc"');
  implementation = theirs;
}

/** The hash as 64 hexadecimal digits. Equal values have equal hashes. */
export function contentHash(value: Value): string {
  // Nobody decodes these bytes, and a message may wrap the deepest value that the reader accepts.
  return withEncoded(value, (bytes) => hashBytes(bytes), Number.POSITIVE_INFINITY);
}

/** The hash of the first `length` bytes, as 64 hexadecimal digits. */
export function hashBytes(bytes: Uint8Array, length = bytes.length): string {
  return implementation(length === bytes.length ? bytes : bytes.subarray(0, length));
}
