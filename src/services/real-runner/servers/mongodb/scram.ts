/**
 * The server's side of SCRAM (RFC 5802), in place of a MongoDB that has no users. A driver accepts only a server that proves that it
 * knows the password, so the client's proof is tried with each password of the project's settings.
 */
import { createHash, createHmac, pbkdf2Sync, randomBytes } from 'node:crypto';

/** The fewest that drivers accept. */
const ITERATIONS = 4096;

interface Mechanism {
  readonly hash: string;
  readonly bytes: number;
  prepare(user: string, password: string): string;
}

const MECHANISMS = new Map<unknown, Mechanism>([
  ['SCRAM-SHA-1', { hash: 'sha1', bytes: 20, prepare: (user, text) => createHash('md5').update(`${user}:mongo:${text}`).digest('hex') }],
  ['SCRAM-SHA-256', { hash: 'sha256', bytes: 32, prepare: (_user, text) => text.normalize('NFKC') }],
]);

export interface Conversation {
  readonly user: string;
  readonly serverFirst: string;
  /** Returns the server's last message, or null if the client has used none of the passwords. */
  finish(clientFinal: string): string | null;
}

export class ScramServer {
  readonly passwords: Set<string>;
  /** Drivers keep the result of the slow derivation as long as the salt stays. */
  readonly #salt = randomBytes(16);
  readonly #salted = new Map<string, Buffer>();

  constructor(passwords: readonly string[]) {
    this.passwords = new Set(passwords);
  }

  /** Returns null for a mechanism other than SCRAM. */
  begin(mechanismName: unknown, clientFirst: string): Conversation | null {
    const mechanism = MECHANISMS.get(mechanismName);
    if (mechanism === undefined) return null;
    const bare = clientFirst.replace(/^[^,]*,[^,]*,/, '');
    const [, escapedUser = '', nonce = ''] = /^n=([^,]*),r=([^,]*)/.exec(bare) ?? [];
    const user = escapedUser.replaceAll('=2C', ',').replaceAll('=3D', '=');
    const serverFirst = `r=${nonce}${randomBytes(18).toString('base64')},s=${this.#saltOf(mechanism).toString('base64')},i=${ITERATIONS}`;
    const hmac = (key: Buffer, text: string): Buffer => createHmac(mechanism.hash, key).update(text).digest();
    const finish = (clientFinal: string): string | null => {
      const [withoutProof, proof] = clientFinal.split(',p=');
      const exchange = `${bare},${serverFirst},${withoutProof}`;
      for (const password of [...this.passwords, user]) {
        const salted = this.#derive(mechanism, mechanism.prepare(user, password));
        const clientKey = hmac(salted, 'Client Key');
        const signature = hmac(createHash(mechanism.hash).update(clientKey).digest(), exchange);
        if (Buffer.from(clientKey.map((byte, i) => byte ^ (signature[i] as number))).toString('base64') === proof)
          return `v=${hmac(hmac(salted, 'Server Key'), exchange).toString('base64')}`;
      }
      return null;
    };
    return { user, serverFirst, finish };
  }

  /** The C driver demands a salt that is four bytes shorter than the hash. */
  #saltOf({ bytes }: Mechanism): Buffer {
    return Buffer.alloc(bytes - 4, this.#salt);
  }

  #derive(mechanism: Mechanism, prepared: string): Buffer {
    const key = `${mechanism.hash} ${prepared}`;
    const salted = this.#salted.get(key) ?? pbkdf2Sync(prepared, this.#saltOf(mechanism), ITERATIONS, mechanism.bytes, mechanism.hash);
    this.#salted.set(key, salted);
    return salted;
  }
}
