/** The arithmetic for seeded keys and signatures. It takes no care against timing attacks: it serves only the simulation. */
import { type Life, refuse } from '../process/life.ts';

export interface Curve {
  readonly jwk: string;
  readonly openssl: string;
  /** Of its base point (SEC 2, version 2, section 2). */
  readonly order: bigint;
  /** Of a coordinate, in bytes. */
  readonly size: number;
}

const CURVES: readonly Curve[] = [
  { jwk: 'P-256', openssl: 'prime256v1', size: 32, order: 0xffffffff00000000ffffffffffffffffbce6faada7179e84f3b9cac2fc632551n },
  { jwk: 'secp256k1', openssl: 'secp256k1', size: 32, order: 0xfffffffffffffffffffffffffffffffebaaedce6af48a03bbfd25e8cd0364141n },
  { jwk: 'P-384', openssl: 'secp384r1', size: 48, order: BigInt(`0x${'f'.repeat(48)}c7634d81f4372ddf581a0db248b0a77aecec196accc52973`) },
  {
    jwk: 'P-521',
    openssl: 'secp521r1',
    size: 66,
    order: BigInt(`0x1${'f'.repeat(65)}a51868783bf2f966b7fcc0148f709a5d03bb5c9b8899c47aebb6fb71e91386409`),
  },
];

export function curveNamed(life: Life, name: string): Curve {
  const curve = CURVES.find(({ jwk, openssl }) => name === jwk || name === openssl);
  if (curve === undefined) throw refuse(life.name, `the elliptic curve ${name}`, `use one of ${CURVES.map(({ jwk }) => jwk).join(', ')}`);
  return curve;
}

export const numberOf = (bytes: Uint8Array): bigint => BigInt(`0x0${Buffer.from(bytes).toString('hex')}`);

/** Big-endian, with at least `size` bytes. */
export function bytesOf(value: bigint, size = 0): Buffer {
  const digits = value.toString(16);
  return Buffer.from(digits.padStart(Math.max(2 * size, digits.length + (digits.length % 2)), '0'), 'hex');
}

export const seededBytes = (life: Life, size: number): Buffer => Buffer.from(Array.from({ length: size }, () => life.random.u32() & 255));

export const randomBelow = (life: Life, limit: bigint): bigint => numberOf(seededBytes(life, bytesOf(limit).length + 8)) % limit;

/** By the extended Euclidean algorithm. Null: the two have a common divisor. */
export function inverse(value: bigint, modulus: bigint): bigint | null {
  let [remainder, nextRemainder, factor, nextFactor] = [modulus, value % modulus, 0n, 1n];
  while (nextRemainder !== 0n) {
    const quotient = remainder / nextRemainder;
    [remainder, nextRemainder] = [nextRemainder, remainder - quotient * nextRemainder];
    [factor, nextFactor] = [nextFactor, factor - quotient * nextFactor];
  }
  return remainder === 1n ? (factor + modulus) % modulus : null;
}
