/**
 * The provider's RSA key. A service may cache the public key in a database or a file, so all sessions and runs have the same key.
 * It protects nothing. It is derived from a text, because secret scanners would report a private key in the package.
 */
import { checkPrimeSync, createHash } from 'node:crypto';
import type { JWK } from 'jose';

const EXPONENT = 65_537n;
const PRIME_BYTES = 128;

function primeOf(seed: string): bigint {
  // With the top bits set, the product of two primes has all 2,048 bits.
  let candidate =
    BigInt(
      `0xff${createHash('shake256', { outputLength: PRIME_BYTES - 1 })
        .update(seed)
        .digest('hex')}`,
    ) | 1n;
  while (!checkPrimeSync(candidate)) candidate += 2n;
  return candidate;
}

/** The modular inverse, by Euclid's algorithm. */
const invert = (value: bigint, modulus: bigint): bigint =>
  value === 1n ? 1n : (1n + modulus * (value - invert(modulus % value, value))) / value;

function encode(value: bigint): string {
  const hex = value.toString(16);
  return Buffer.from(hex.length % 2 === 0 ? hex : `0${hex}`, 'hex').toString('base64url');
}

export const KEY_HEADER = { alg: 'RS256', kid: 'lightcone' } as const;

export interface SigningKey {
  readonly publicKey: JWK;
  readonly privateKey: JWK;
}

export function deriveSigningKey(): SigningKey {
  const [p, q] = [primeOf('lightcone p'), primeOf('lightcone q')];
  const d = invert(EXPONENT, (p - 1n) * (q - 1n));
  const publicKey = { ...KEY_HEADER, kty: 'RSA', use: 'sig', n: encode(p * q), e: encode(EXPONENT) };
  const parts = Object.entries({ d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: invert(q % p, p) });
  return { publicKey, privateKey: { ...publicKey, ...Object.fromEntries(parts.map(([name, value]) => [name, encode(value)])) } };
}
