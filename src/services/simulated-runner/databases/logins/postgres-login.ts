/** Offers TLS to a client of PostgreSQL, and repeats a login that failed for its role or its database with ones that exist. */
import { errorField, messagesIn, startup, textsIn, VERSION } from '../../../wire/index.ts';
import type { AdapterLink, ClientAdapter } from '../../runtime/network/routes.ts';
import type { Logins } from './logins.ts';

const ADMINISTRATOR = 'postgres';
const SSL_REQUEST = 80_877_103;
/** invalid_authorization_specification: the role does not exist, or may not log in. */
const BAD_ROLE = '28000';
/** invalid_catalog_name. */
const NO_DATABASE = '3D000';

function parametersOf(message: Buffer): { readonly [name: string]: string } {
  const words = textsIn(message.subarray(8));
  return Object.fromEntries(words.flatMap((word, i) => (i % 2 === 0 && word !== '' ? [[word, words[i + 1] ?? '']] : [])));
}

export class PostgresLogin implements ClientAdapter {
  readonly #link: AdapterLink;
  readonly #logins: Logins;
  #phase: 'new' | 'asking for TLS' | 'logging in' | 'done' = 'new';
  #startup: Buffer = Buffer.alloc(0);
  #user = '';
  #database = '';
  /** What the latest attempt sent in their place. */
  #sent = { user: '', database: '' };
  /** The answer to the latest attempt. It is held back until it tells the outcome. */
  #answer: Buffer = Buffer.alloc(0);

  constructor(link: AdapterLink, logins: Logins) {
    this.#link = link;
    this.#logins = logins;
  }

  fromClient(data: Buffer): void {
    const isFirstMessage = this.#phase === 'new' && data.length >= 8 && data.readInt32BE() === data.length;
    const code = isFirstMessage ? data.readInt32BE(4) : null;
    if (code === VERSION) {
      const { user = '', database } = parametersOf(data);
      [this.#startup, this.#user, this.#database] = [data, user, database || user];
      this.#logIn();
      return;
    }
    if (this.#phase === 'new') this.#phase = code === SSL_REQUEST ? 'asking for TLS' : 'done';
    this.#link.toServer(data);
  }

  fromServer(data: Buffer): void {
    if (this.#phase === 'logging in') this.#readAnswer(data);
    else if (this.#phase === 'asking for TLS') {
      this.#phase = 'new';
      this.#link.toClient(data.toString('latin1') === 'N' ? Buffer.from('S') : data);
    } else {
      if (this.#sent.user !== this.#user && data.includes(`\0Mrole "${this.#user}" does not exist\0`))
        this.#logins.demandUser(this.#link.life, this.#user);
      this.#link.toClient(data);
    }
  }

  #logIn(): void {
    const user = this.#logins.rejectedUsers.has(this.#user) ? ADMINISTRATOR : this.#user;
    const database = this.#logins.resolve(this.#database);
    const { user: _, ...parameters } = parametersOf(this.#startup);
    const isUnchanged = user === this.#user && database === this.#database;
    this.#phase = 'logging in';
    this.#sent = { user, database };
    this.#answer = Buffer.alloc(0);
    this.#link.toServer(isUnchanged ? this.#startup : startup(user, { ...parameters, database }));
  }

  #readAnswer(data: Buffer): void {
    this.#answer = Buffer.concat([this.#answer, data]);
    const outcome = messagesIn(this.#answer).find(({ type }) => type === 'E' || type === 'Z');
    if (outcome === undefined) return;
    if (outcome.type === 'E' && this.#learnFrom(errorField(outcome.body, 'C'))) {
      this.#link.reconnect();
      this.#logIn();
      return;
    }
    if (outcome.type === 'Z') this.#logins.noteUse(this.#link.life, this.#database);
    this.#phase = 'done';
    this.#link.toClient(this.#answer);
  }

  /** Returns true if another attempt can succeed. */
  #learnFrom(code: string): boolean {
    if (code === NO_DATABASE) return this.#sent.database === this.#database && this.#logins.addAlias(this.#link.life, this.#database);
    if (code !== BAD_ROLE || this.#sent.user === ADMINISTRATOR) return false;
    this.#logins.rejectedUsers.add(this.#user);
    return true;
  }
}
