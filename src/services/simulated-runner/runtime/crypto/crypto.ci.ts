import { createPublicKey, verify } from 'node:crypto';
import { afterAll, expect, it } from 'vitest';
import { answersOf, createFolder } from '../../testing.ts';

afterAll(createFolder());

const START = `import nodeCrypto from 'node:crypto'; import { promisify } from 'node:util';
  const [{ subtle }, data, hex] = [crypto, Buffer.from('data'), (bytes) => Buffer.from(bytes).toString('hex')];`;

// Keys and signatures are in the answers, so `answersOf` fails unless they repeat.
it.each([
  ['rsa', { modulusLength: 1024 }, 'sha256'],
  ['ec', { namedCurve: 'P-256' }, 'sha512'],
  ['ec', { namedCurve: 'secp256k1' }, 'sha256'],
  ['ec', { namedCurve: 'P-384' }, 'sha384'],
  ['ec', { namedCurve: 'P-521' }, 'sha512'],
  ['ed25519', {}, null],
  ['ed448', {}, null],
])('%s keys with %j differ between nodes, and OpenSSL accepts their signatures', async (type, options, hash) => {
  const body = `const { publicKey, privateKey } = await promisify(nodeCrypto.generateKeyPair)('${type}', ${JSON.stringify(options)});
    const hash = ${JSON.stringify(hash)};
    const signatures = [nodeCrypto.sign(hash, data, privateKey), await promisify(nodeCrypto.sign)(hash, data, privateKey)];
    if (hash) signatures.push(nodeCrypto.createSign(hash).update(data).sign(privateKey.export({ type: 'pkcs8', format: 'pem' })));
    return [publicKey.export({ type: 'spki', format: 'pem' }), ...signatures.map(hex)];`;
  const answers = (await answersOf(START, body, { nodes: 2 })) as readonly (readonly [string, ...string[]])[];
  expect(answers[0]?.[0]).not.toBe(answers[1]?.[0]);
  for (const [pem, ...signatures] of answers) {
    if (type === 'rsa') expect(createPublicKey(pem).asymmetricKeyDetails).toEqual({ modulusLength: 1024, publicExponent: 65_537n });
    const accepted = signatures.map((signature) => verify(hash, Buffer.from('data'), pem, Buffer.from(signature, 'hex')));
    expect(accepted).toEqual(hash === null ? [true, true] : [true, true, true]);
  }
});

it.each([
  "{ name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' }",
  "{ name: 'Ed25519' }",
  "{ name: 'RSASSA-PKCS1-v1_5', modulusLength: 1024, publicExponent: Uint8Array.of(1, 0, 1), hash: 'SHA-256' }",
  "{ name: 'HMAC', hash: 'SHA-256' }",
])('WebCrypto makes a key, signs and verifies with %s', async (algorithm) => {
  const body = `const algorithm = ${algorithm};
    const made = await subtle.generateKey(algorithm, true, ['sign', 'verify']);
    const jwk = await subtle.exportKey('jwk', made.publicKey ?? made);
    const key = await subtle.importKey('jwk', jwk, algorithm, false, ['verify']);
    const signature = await subtle.sign(algorithm, made.privateKey ?? made, data);
    const accepts = (signed) => subtle.verify(algorithm, key, signature, signed);
    return { jwk, signature: hex(signature), right: await accepts(data), wrong: await accepts(data.subarray(1)) };`;
  expect(await answersOf(START, body)).toMatchObject([{ right: true, wrong: false }]);
});

it('WebCrypto derives a key, encrypts and decrypts, and rejects a changed message', async () => {
  const body = `const { publicKey, privateKey } = await subtle.generateKey({ name: 'X25519' }, false, ['deriveKey']);
    const aes = { name: 'AES-GCM', length: 256, iv: crypto.getRandomValues(new Uint8Array(12)) };
    const key = await subtle.deriveKey({ name: 'X25519', public: publicKey }, privateKey, aes, false, ['encrypt', 'decrypt']);
    const sealed = await subtle.encrypt(aes, key, data);
    const changed = await subtle.decrypt(aes, key, sealed.slice(1)).catch((error) => error.name);
    return { sealed: hex(sealed), opened: String(Buffer.from(await subtle.decrypt(aes, key, sealed))), changed };`;
  expect(await answersOf(START, body)).toMatchObject([{ opened: 'data', changed: 'OperationError' }]);
});

it('a signature whose randomness is within OpenSSL is refused', async () => {
  const body = `const algorithm = { name: 'RSA-PSS', modulusLength: 1024, publicExponent: Uint8Array.of(1, 0, 1), hash: 'SHA-256', saltLength: 8 };
    await subtle.sign(algorithm, (await subtle.generateKey(algorithm, false, ['sign'])).privateKey, data);`;
  await expect(answersOf(START, body)).rejects.toThrow('n1 uses the randomness of WebCrypto (RSA-PSS), which is not simulated');
});
