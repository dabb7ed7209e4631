/**
 * WebCrypto. An operation without randomness is the real one, made in a helper thread while the simulation waits. New keys and ECDSA
 * use the seeded randomness of the process. RSA-PSS signatures and RSA-OAEP encryption are random within OpenSSL, and are refused.
 */
import { createHash, createHmac, createPublicKey, createSecretKey, KeyObject, type webcrypto } from 'node:crypto';
import { MessageChannel, type MessagePort, receiveMessageOnPort, Worker } from 'node:worker_threads';
import { type Life, outside, refuse } from '../process/life.ts';
import { refuseWhileSimulated, whileSimulated } from '../process/replace.ts';
import { afterThreadWork } from '../process/thread-pool.ts';
import { signDigest } from './ecdsa.ts';
import { drawPrivateKey } from './keys.ts';
import { numberOf, seededBytes } from './numbers.ts';

type Key = webcrypto.CryptoKey;
type Bytes = ArrayBuffer | NodeJS.ArrayBufferView;
type Work = (life: Life, args: readonly unknown[]) => unknown;

interface Outcome {
  readonly value?: unknown;
  readonly error?: { readonly name: string; readonly message: string };
}

/** Real time, after which an operation counts as endless. */
const LIMIT_MS = 60_000;

const HELPER = `
const { port, done } = require('node:worker_threads').workerData;
port.on('message', async ({ method, args }) => {
  const failed = ({ name, message }) => ({ error: { name, message } });
  port.postMessage(await globalThis.crypto.subtle[method](...args).then((value) => ({ value }), failed));
  Atomics.store(done, 0, 1);
  Atomics.notify(done, 0);
});`;

let helper: { readonly port: MessagePort; readonly done: Int32Array } | null = null;

function askHelper(method: string, args: readonly unknown[]): Outcome | null {
  if (helper === null) {
    const { port1, port2 } = new MessageChannel();
    const done = new Int32Array(new SharedArrayBuffer(4));
    new Worker(HELPER, { eval: true, execArgv: [], env: {}, workerData: { port: port2, done }, transferList: [port2] }).unref();
    helper = { port: port1, done };
  }
  const { port, done } = helper;
  Atomics.store(done, 0, 0);
  port.postMessage({ method, args });
  if (Atomics.wait(done, 0, 0, LIMIT_MS) !== 'timed-out') return receiveMessageOnPort(port)?.message as Outcome;
  helper = null;
  return null;
}

function callReal(life: Life, method: string, args: readonly unknown[]): unknown {
  const outcome = outside(() => askHelper(method, args));
  if (outcome === null) throw refuse(life.name, `WebCrypto (${method}) for over ${LIMIT_MS / 1000} s`, 'choose cheaper parameters');
  const { value, error } = outcome;
  if (error === undefined) return value;
  throw error.name === 'TypeError' ? new TypeError(error.message) : new DOMException(error.message, error.name);
}

const nameOf = (algorithm: unknown): string =>
  String(typeof algorithm === 'string' ? algorithm : Reflect.get(Object(algorithm), 'name')).toUpperCase();
/** `SHA-256` is `sha256`. */
const hashName = (algorithm: unknown): string => nameOf(algorithm).toLowerCase().replace('sha-', 'sha');
const view = (data: Bytes): Uint8Array =>
  ArrayBuffer.isView(data) ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength) : new Uint8Array(data);
const toArrayBuffer = (bytes: Buffer): ArrayBuffer => Uint8Array.from(bytes).buffer;

const digestOf = (algorithm: unknown, data: unknown): Buffer =>
  createHash(hashName(algorithm))
    .update(view(data as Bytes))
    .digest();

/** Tokens are signed for each request, so this does without the helper. */
const hmacOf = (key: Key, data: unknown): Buffer =>
  createHmac(hashName((key.algorithm as webcrypto.HmacKeyAlgorithm).hash), KeyObject.from(key))
    .update(view(data as Bytes))
    .digest();

function refuseRandom(life: Life, algorithm: unknown): void {
  const name = nameOf(algorithm);
  if (/^(RSA-PSS|RSA-OAEP|ML-DSA)/.test(name))
    throw refuse(life.name, `the randomness of WebCrypto (${name})`, 'use RSASSA-PKCS1-v1_5, ECDSA, Ed25519, ECDH or AES in the test');
}

const sign: Work = (life, args) => {
  const [algorithm, key, data] = args as [webcrypto.EcdsaParams, Key, Bytes];
  if (key.algorithm.name === 'HMAC') return toArrayBuffer(hmacOf(key, data));
  refuseRandom(life, algorithm);
  const signature = callReal(life, 'sign', args);
  if (key.algorithm.name !== 'ECDSA') return signature;
  return toArrayBuffer(signDigest(life, KeyObject.from(key), digestOf(algorithm.hash, data), 'ieee-p1363'));
};

const verify: Work = (life, args) => {
  const [, key, signature, data] = args as [unknown, Key, Bytes, Bytes];
  return key.algorithm.name === 'HMAC' ? hmacOf(key, data).equals(view(signature)) : callReal(life, 'verify', args);
};

/** The real operation validates the arguments, and gives the properties of each key. Only the key material is replaced. */
const generateKey: Work = (life, args) => {
  const made = callReal(life, 'generateKey', args) as Key | webcrypto.CryptoKeyPair;
  const like = ({ algorithm, extractable, usages }: Key, material: KeyObject): Key => material.toCryptoKey(algorithm, extractable, usages);
  if (!('privateKey' in made)) return like(made, createSecretKey(seededBytes(life, KeyObject.from(made).symmetricKeySize ?? 0)));
  const { modulusLength, publicExponent, namedCurve } = made.publicKey.algorithm as Partial<
    webcrypto.RsaKeyAlgorithm & webcrypto.EcKeyAlgorithm
  >;
  const parameters = { modulusLength, namedCurve, publicExponent: publicExponent && numberOf(publicExponent) };
  const key = drawPrivateKey(life, KeyObject.from(made.publicKey).asymmetricKeyType ?? '', parameters);
  return { publicKey: like(made.publicKey, createPublicKey(key)), privateKey: like(made.privateKey, key) };
};

/** `algorithmAt` is the position of an argument that may name a random algorithm. */
const asReal =
  (method: string, algorithmAt?: number): Work =>
  (life, args) => {
    if (algorithmAt !== undefined) refuseRandom(life, args[algorithmAt]);
    return callReal(life, method, args);
  };

const METHODS: { readonly [name: string]: Work } = {
  digest: (_, [algorithm, data]) => toArrayBuffer(digestOf(algorithm, data)),
  sign,
  verify,
  generateKey,
  encrypt: asReal('encrypt', 0),
  wrapKey: asReal('wrapKey', 3),
  ...Object.fromEntries(['decrypt', 'unwrapKey', 'deriveBits', 'deriveKey', 'exportKey'].map((method) => [method, asReal(method)])),
};
/** They need no thread. */
const IMMEDIATE = ['constructor', 'importKey', 'getPublicKey'];

export function simulateWebCrypto(): void {
  const { prototype } = SubtleCrypto;
  for (const name of Object.getOwnPropertyNames(prototype).filter((one) => !IMMEDIATE.includes(one))) {
    const work = METHODS[name];
    if (work === undefined) refuseWhileSimulated(prototype, [name], `WebCrypto (${name})`, 'use the synchronous functions of node:crypto');
    else
      whileSimulated(
        prototype,
        name,
        (life, args) =>
          new Promise((resolve) => {
            const result = work(life, args);
            afterThreadWork(life, () => resolve(result));
          }),
      );
  }
}
