/**
 * Answers the login of a client of MongoDB in place of the server, which demands none. It also gives the replica set the name that the
 * client expects, and notes which databases the client uses.
 */
import { createHmac } from 'node:crypto';
import { bson } from '../../../../base/node/lazy-packages.ts';
import { REPLICA_SET } from '../../../definition/index.ts';
import { type Document, encodeCommand, MongodbMessages } from '../../../wire/index.ts';
import { LOGIN_SALT, loginKey } from '../../runtime/crypto/login-salt.ts';
import type { AdapterLink, ClientAdapter } from '../../runtime/network/routes.ts';
import { type Life, perLife } from '../../runtime/process/life.ts';
import type { Logins } from './logins.ts';

const OP_REPLY = 1;
const OP_MSG = 2013;
/** Where the first document of a message begins. */
const BODY_AT = { [OP_REPLY]: 36, [OP_MSG]: 21 } as const;
/** The length of the document and the type of the field come before the name of a command. */
const COMMAND_AT = BODY_AT[OP_MSG] + 5;
const DATABASE_FIELD = '\x02$db\0';
const SET_NAME_FIELD = '\x02setName\0';
/** The fewest that drivers accept. */
const ITERATIONS = 4096;
const HASHES: { readonly [mechanism: string]: { readonly name: string; readonly bytes: number } } = {
  'SCRAM-SHA-1': { name: 'sha1', bytes: 20 },
  'SCRAM-SHA-256': { name: 'sha256', bytes: 32 },
};
const INTERNAL_DATABASES = ['config', 'local'];
const DATA_COMMANDS = ['find', 'insert', 'update', 'delete', 'findAndModify', 'aggregate', 'count', 'distinct', 'create', 'createIndexes'];

const isWholeMessage = (data: Buffer): boolean => data.length > COMMAND_AT && data.readInt32LE() === data.length;
const commandOf = (message: Buffer): string => message.toString('latin1', COMMAND_AT, message.indexOf(0, COMMAND_AT));
const textOf = (payload: unknown): string => Buffer.from((payload as { value(): Uint8Array }).value()).toString('utf8');
const binaryOf = (text: string): unknown => new (bson().Binary)(Buffer.from(text));

/** Once a process has used an address of its own settings, the name of the replica set in those settings. */
const expectedSet = perLife((): { name: string | undefined } => ({ name: undefined }));

function setNameIn({ env }: Life): string | undefined {
  const names = Object.entries(env).flatMap(([variable, value = '']) =>
    /MONGO.*(REPLICA_?SET|_RS)(_NAME)?$/i.test(variable) ? value : (/^mongodb.*[?&]replicaSet=([^&]+)/i.exec(value)?.[1] ?? []),
  );
  return names.find((name) => name !== REPLICA_SET && name !== '');
}

/** Replaces the value of `setName` in a reply to `hello`. Any other message stays as it is. */
function renameSet(message: Buffer, name: string): Buffer {
  const field = (value: string): Buffer => Buffer.from(bson().serialize({ setName: value }).subarray(4, -1));
  const [old, renamed] = [field(REPLICA_SET), field(name)];
  const at = message.indexOf(old);
  if (at < 0 || new MongodbMessages().add(message)[0]?.body?.setName !== REPLICA_SET) return message;
  const changed = Buffer.concat([message.subarray(0, at), renamed, message.subarray(at + old.length)]);
  const bodyAt = BODY_AT[message.readInt32LE(12) === OP_REPLY ? OP_REPLY : OP_MSG];
  for (const lengthAt of [0, bodyAt]) changed.writeInt32LE(message.readInt32LE(lengthAt) + renamed.length - old.length, lengthAt);
  return changed;
}

export class MongodbLogin implements ClientAdapter {
  readonly #link: AdapterLink;
  readonly #logins: Logins;
  /** The SCRAM conversation that is under way, with its messages so far. */
  #conversation: { readonly hash: (typeof HASHES)[string]; readonly messages: string } | null = null;

  constructor(link: AdapterLink, logins: Logins) {
    this.#link = link;
    this.#logins = logins;
    if (link.isRouted) expectedSet(link.life).name = setNameIn(link.life);
  }

  fromClient(data: Buffer): void {
    const isCommand = isWholeMessage(data) && data.readInt32LE(12) === OP_MSG;
    const answer = isCommand ? this.#answerLogin(data) : null;
    if (answer === null) {
      if (isCommand) this.#noteDatabase(data);
      this.#link.toServer(data);
      return;
    }
    const reply = encodeCommand({ ...answer, ok: 1 });
    // `responseTo` is the id of the request.
    reply.writeInt32LE(data.readInt32LE(4), 8);
    this.#link.life.schedule(0, () => this.#link.toClient(reply));
  }

  fromServer(data: Buffer): void {
    const { name } = expectedSet(this.#link.life);
    this.#link.toClient(name !== undefined && isWholeMessage(data) && data.includes(SET_NAME_FIELD) ? renameSet(data, name) : data);
  }

  #noteDatabase(message: Buffer): void {
    const at = message.lastIndexOf(DATABASE_FIELD);
    if (at < 0) return;
    const start = at + DATABASE_FIELD.length + 4;
    const name = message.toString('utf8', start, message.indexOf(0, start));
    if (DATA_COMMANDS.includes(commandOf(message)) && !INTERNAL_DATABASES.includes(name)) this.#logins.noteUse(this.#link.life, name);
  }

  /** Returns null for a command that the server has to answer. */
  #answerLogin(message: Buffer): Document | null {
    const command = commandOf(message);
    const readBody = (): Document => new MongodbMessages().add(message)[0]?.body ?? {};
    if (command === 'authenticate') return {};
    if (command === 'saslStart') return this.#start(readBody());
    return command === 'saslContinue' ? this.#finish(readBody()) : null;
  }

  #start({ mechanism, payload }: Document): Document {
    const hash = HASHES[String(mechanism)];
    if (hash === undefined) return { conversationId: 1, done: true, payload: binaryOf('') };
    const clientFirst = textOf(payload).replace(/^n,,/, '');
    const serverFirst = `r=${/,r=([^,]*)/.exec(clientFirst)?.[1]}server,s=${LOGIN_SALT.toString('base64')},i=${ITERATIONS}`;
    this.#conversation = { hash, messages: `${clientFirst},${serverFirst}` };
    return { conversationId: 1, done: false, payload: binaryOf(serverFirst) };
  }

  /** Returns null if the server began the conversation, as it does for a user that it has. */
  #finish({ payload }: Document): Document | null {
    if (this.#conversation === null) return null;
    const { hash, messages } = this.#conversation;
    this.#conversation = null;
    const serverKey = createHmac(hash.name, loginKey(hash.bytes)).update('Server Key').digest();
    const signature = createHmac(hash.name, serverKey).update(`${messages},${textOf(payload).replace(/,p=[^,]*$/, '')}`);
    return { conversationId: 1, done: true, payload: binaryOf(`v=${signature.digest('base64')}`) };
  }
}
