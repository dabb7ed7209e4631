/** The functions of node:crypto that make keys and signatures. They work at once, and a callback gets the result a little later. */
import nodeCrypto, { createHash, createPrivateKey, createPublicKey, createSecretKey, type Hash, KeyObject } from 'node:crypto';
import { types } from 'node:util';
import { type Life, outside } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';
import { afterThreadWork } from '../process/thread-pool.ts';
import { signDigest } from './ecdsa.ts';
import { drawPrivateKey, type KeyParameters } from './keys.ts';
import { seededBytes } from './numbers.ts';

type Work = (life: Life, args: readonly unknown[]) => unknown;

interface PairOptions extends KeyParameters {
  readonly publicKeyEncoding?: object;
  readonly privateKeyEncoding?: object;
}

interface SigningKey {
  readonly key?: unknown;
  readonly dsaEncoding?: 'der' | 'ieee-p1363';
}

/** Even without a callback, these create the objects of asynchronous work, which would look like a leak. */
const callReal = (name: string, args: readonly unknown[]): unknown =>
  outside(() => Reflect.apply(Reflect.get(nodeCrypto, name), nodeCrypto, args));

function generatePair(life: Life, [type, given]: readonly unknown[]): { readonly publicKey: unknown; readonly privateKey: unknown } {
  const options = (given ?? {}) as PairOptions;
  // Node.js validates the arguments. A small key saves time.
  const isLarge = type === 'rsa' && Number.isInteger(options.modulusLength) && Number(options.modulusLength) > 512;
  callReal('generateKeyPairSync', [type, isLarge ? { ...options, modulusLength: 512 } : given]);
  const key = drawPrivateKey(life, String(type), options);
  const encoded = (one: KeyObject, encoding: object | undefined): unknown => (encoding ? Reflect.apply(one.export, one, [encoding]) : one);
  return { publicKey: encoded(createPublicKey(key), options.publicKeyEncoding), privateKey: encoded(key, options.privateKeyEncoding) };
}

const generateSecret: Work = (life, args) =>
  createSecretKey(seededBytes(life, (callReal('generateKeySync', args) as KeyObject).symmetricKeySize ?? 0));

function privateKeyIn(given: unknown): KeyObject {
  for (const key of [given, (given as SigningKey).key]) {
    if (key instanceof KeyObject) return key;
    if (types.isCryptoKey(key)) return KeyObject.from(key);
  }
  return createPrivateKey(given as string);
}

/** Null unless the key is for ECDSA, whose real signatures are random. */
function seededSignature(life: Life, given: unknown, digest: () => Buffer): Buffer | null {
  const key = privateKeyIn(given);
  return key.asymmetricKeyType === 'ec' ? signDigest(life, key, digest(), (given as SigningKey).dsaEncoding ?? 'der') : null;
}

const sign: Work = (life, args) => {
  const [algorithm, data, key] = args as [string | null, Buffer | ArrayBuffer, unknown];
  const signature = callReal('sign', args);
  const digest = (): Buffer =>
    createHash(algorithm ?? 'sha256')
      .update(types.isAnyArrayBuffer(data) ? new Uint8Array(data) : data)
      .digest();
  return seededSignature(life, key, digest) ?? signature;
};

/** `createSign` hashes natively, so the same data is hashed once more. */
function simulateSignStreams(): void {
  const hashes = new WeakMap<object, Hash>();
  const { prototype } = nodeCrypto.Sign;
  whileSimulated(nodeCrypto, 'createSign', (_life, args, _self, original) => {
    const signer = original(...args) as object;
    hashes.set(signer, createHash(String(args[0])));
    return signer;
  });
  whileSimulated(prototype, 'update', (_life, args, self, original) => {
    const result = original(...args);
    hashes.get(self as object)?.update(args[0] as string, args[1] as BufferEncoding);
    return result;
  });
  whileSimulated(prototype, 'sign', (life, args, self, original) => {
    const [signature, hash] = [original(...args), hashes.get(self as object)];
    const seeded = hash === undefined ? null : seededSignature(life, args[0], () => hash.digest());
    if (seeded === null) return signature;
    return typeof signature === 'string' ? seeded.toString(args[1] as BufferEncoding) : seeded;
  });
}

/** The function takes an optional callback. `results` gives that its arguments. */
function simulate(name: string, work: Work, results = (result: unknown): readonly unknown[] => [result]): void {
  whileSimulated(nodeCrypto, name, (life, args) => {
    const done = args.at(-1);
    if (typeof done !== 'function') return work(life, args);
    try {
      const result = work(life, args.slice(0, -1));
      afterThreadWork(life, () => done(null, ...results(result)));
    } catch (error) {
      // Wrong arguments throw, and a failure of OpenSSL goes to the callback.
      if (error instanceof TypeError || error instanceof RangeError) throw error;
      afterThreadWork(life, () => done(error));
    }
    return undefined;
  });
}

export function simulateNodeCrypto(): void {
  for (const name of ['generateKeyPair', 'generateKeyPairSync']) simulate(name, generatePair, (pair) => Object.values(pair as object));
  for (const name of ['generateKey', 'generateKeySync']) simulate(name, generateSecret);
  simulate('sign', sign);
  for (const name of ['verify', 'diffieHellman']) simulate(name, (_, args) => callReal(name, args));
  simulateSignStreams();
}
