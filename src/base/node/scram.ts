/** The keys and signatures of SCRAM (RFC 5802, section 3), which clients and servers compute alike from the salted password. */
import { createHash, createHmac } from 'node:crypto';

const hmac = (hash: string, key: Buffer, text: string): Buffer => createHmac(hash, key).update(text).digest();

export function deriveScramKeys(hash: string, salted: Buffer): Record<'clientKey' | 'storedKey' | 'serverKey', Buffer> {
  const clientKey = hmac(hash, salted, 'Client Key');
  return { clientKey, storedKey: createHash(hash).update(clientKey).digest(), serverKey: hmac(hash, salted, 'Server Key') };
}

/** `exchange` is the RFC's AuthMessage. Returns the client's proof in base64, and the server's last message. */
export function signScramExchange(hash: string, salted: Buffer, exchange: string): Record<'clientProof' | 'serverFinal', string> {
  const { clientKey, storedKey, serverKey } = deriveScramKeys(hash, salted);
  const proof = hmac(hash, storedKey, exchange).map((byte, i) => byte ^ clientKey.readUInt8(i));
  return { clientProof: Buffer.from(proof).toString('base64'), serverFinal: `v=${hmac(hash, serverKey, exchange).toString('base64')}` };
}
