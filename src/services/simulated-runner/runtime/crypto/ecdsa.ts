/** ECDSA signatures (SEC 1, version 2, section 4.1.3) whose nonce comes from the seeded randomness of the process. */
import { createECDH, type KeyObject } from 'node:crypto';
import type { Life } from '../process/life.ts';
import { bytesOf, curveNamed, inverse, numberOf, randomBelow } from './numbers.ts';

function derField(tag: number, content: Buffer): Buffer {
  return Buffer.concat([Buffer.from(content.length < 128 ? [tag, content.length] : [tag, 0x81, content.length]), content]);
}

function derInteger(value: bigint): Buffer {
  const bytes = bytesOf(value);
  return derField(0x02, (bytes[0] as number) < 128 ? bytes : bytesOf(value, bytes.length + 1));
}

export function signDigest(life: Life, key: KeyObject, digest: Buffer, encoding: 'der' | 'ieee-p1363'): Buffer {
  const { openssl, order, size } = curveNamed(life, key.asymmetricKeyDetails?.namedCurve ?? '');
  const secret = numberOf(Buffer.from(key.export({ format: 'jwk' }).d as string, 'base64url'));
  const message = numberOf(digest) >> BigInt(Math.max(0, 8 * digest.length - order.toString(2).length));
  const nonce = 1n + randomBelow(life, order - 1n);
  // The public key of the nonce is the multiple of the base point that is needed.
  const ecdh = createECDH(openssl);
  ecdh.setPrivateKey(bytesOf(nonce, size));
  const r = numberOf(ecdh.getPublicKey().subarray(1, 1 + size)) % order;
  const s = ((inverse(nonce, order) as bigint) * (message + r * secret)) % order;
  if (encoding === 'ieee-p1363') return Buffer.concat([bytesOf(r, size), bytesOf(s, size)]);
  return derField(0x30, Buffer.concat([derInteger(r), derInteger(s)]));
}
