/**
 * Keys drawn from the seeded randomness of a process, because OpenSSL would use that of the operating system.
 * They are valid keys, and anybody who knows the seed knows them.
 */
import { checkPrimeSync, createECDH, createPrivateKey, type KeyObject } from 'node:crypto';
import { type Life, outside, refuse } from '../process/life.ts';
import { bytesOf, curveNamed, inverse, randomBelow, seededBytes } from './numbers.ts';

export interface KeyParameters {
  readonly modulusLength?: number | undefined;
  readonly publicExponent?: number | bigint | undefined;
  readonly namedCurve?: string | undefined;
}

/** The PKCS #8 encoding up to the private bytes, and their number (RFC 8410). A key of ML-KEM is its seed. */
const OCTET_KEYS: { readonly [type: string]: readonly [prefix: string, size: number] } = {
  ed25519: ['302e020100300506032b657004220420', 32],
  x25519: ['302e020100300506032b656e04220420', 32],
  ed448: ['3047020100300506032b6571043b0439', 57],
  x448: ['3046020100300506032b656f043a0438', 56],
  'ml-kem-512': ['3054020100300b060960864801650304040104428040', 64],
  'ml-kem-768': ['3054020100300b060960864801650304040204428040', 64],
  'ml-kem-1024': ['3054020100300b060960864801650304040304428040', 64],
};

const encode = (value: bigint): string => bytesOf(value).toString('base64url');

/** With its two highest bits set, so that the product of two has the full length. */
function drawPrime(life: Life, bits: number, exponent: bigint): bigint {
  const top = 3n << BigInt(bits - 2);
  for (let candidate = randomBelow(life, 1n << BigInt(bits - 3)) | top | 1n; ; candidate += 2n) {
    const tried = candidate;
    if (inverse(exponent, tried - 1n) !== null && outside(() => checkPrimeSync(tried))) return tried;
  }
}

function rsaKey(life: Life, bits: number, e: bigint): KeyObject {
  const [p, q] = [drawPrime(life, Math.ceil(bits / 2), e), drawPrime(life, Math.floor(bits / 2), e)];
  const d = inverse(e, (p - 1n) * (q - 1n)) as bigint;
  const numbers = { n: p * q, e, d, p, q, dp: d % (p - 1n), dq: d % (q - 1n), qi: inverse(q, p) as bigint };
  const fields = Object.fromEntries(Object.entries(numbers).map(([name, value]) => [name, encode(value)]));
  return createPrivateKey({ key: { kty: 'RSA', ...fields }, format: 'jwk' });
}

function ecKey(life: Life, namedCurve: string): KeyObject {
  const { jwk, openssl, order, size } = curveNamed(life, namedCurve);
  const secret = bytesOf(1n + randomBelow(life, order - 1n), size);
  const ecdh = createECDH(openssl);
  ecdh.setPrivateKey(secret);
  const point = ecdh.getPublicKey();
  const [x, y] = [point.toString('base64url', 1, 1 + size), point.toString('base64url', 1 + size)];
  return createPrivateKey({ key: { kty: 'EC', crv: jwk, d: secret.toString('base64url'), x, y }, format: 'jwk' });
}

/** `type` is as in `generateKeyPair`. The parameters are valid. */
export function drawPrivateKey(life: Life, type: string, parameters: KeyParameters): KeyObject {
  const { modulusLength = 2048, publicExponent = 0x10001, namedCurve = '' } = parameters;
  if (type === 'rsa') return rsaKey(life, modulusLength, BigInt(publicExponent));
  if (type === 'ec') return ecKey(life, namedCurve);
  const [prefix, size] = OCTET_KEYS[type] ?? [];
  if (prefix === undefined || size === undefined) throw refuse(life.name, `new keys of the type ${type}`, 'use fixed keys');
  return createPrivateKey({ key: Buffer.concat([Buffer.from(prefix, 'hex'), seededBytes(life, size)]), format: 'der', type: 'pkcs8' });
}
