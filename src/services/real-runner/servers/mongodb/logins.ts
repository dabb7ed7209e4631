/**
 * Stands between a client and a MongoDB that demands no login:
 *
 * 1. A reply to `hello` names the address that the client has connected to, because a driver connects to the members that it names.
 * 2. `saslStart`, `saslContinue` and `authenticate` are answered here.
 * 3. The databases of the other commands are noted.
 */
import { bson } from '../../../../base/node/lazy-packages.ts';
import { type Document, encodeCommand, MongodbMessages, mongodbSplitter } from '../../../wire/index.ts';
import type { Rewriter } from '../rewriting-stream.ts';
import type { Conversation, ScramServer } from './scram.ts';

const OP_REPLY = 1;
const OP_MSG = 2013;
/** Where the first document of a message begins. */
const BODY_AT = { [OP_REPLY]: 36, [OP_MSG]: 21 } as const;
const FLAGS_AT = 16;
const HAS_CHECKSUM = 1;
const SET_NAME_FIELD = '\x02setName\0';
const AUTHENTICATION_FAILED = 18;
const DATA_COMMANDS = ['find', 'insert', 'update', 'delete', 'findAndModify', 'aggregate', 'count', 'distinct', 'create', 'createIndexes'];

export interface LoginsOptions {
  /** `HOST:PORT`. Null for a Unix socket, whose client sees a server without a replica set. */
  readonly member: string | null;
  readonly replicaSet: string;
  readonly scram: ScramServer;
  noteDatabase(name: string): void;
}

const operationOf = (message: Buffer): number => message.readInt32LE(12);
const textOf = (payload: unknown): string => (payload instanceof bson().Binary ? payload.toString('utf8') : '');
const saslReply = (done: boolean, text: string): Document => ({
  conversationId: 1,
  done,
  payload: new (bson().Binary)(Buffer.from(text)),
  ok: 1,
});

/** Any other message stays as it is. */
function rewriteHello(message: Buffer, { member, replicaSet }: LoginsOptions): Buffer {
  const operation = operationOf(message);
  if ((operation !== OP_REPLY && operation !== OP_MSG) || !message.includes(SET_NAME_FIELD)) return message;
  const at = BODY_AT[operation];
  // The numbers have to keep their types, and the documents of a query may be anything.
  const options = { promoteValues: false, bsonRegExp: true, validation: { utf8: false } };
  const { setName, hosts, primary, me, ...rest } = bson().deserialize(message.subarray(at, at + message.readInt32LE(at)), options);
  if (setName === undefined || me === undefined) return message;
  const set = member === null ? {} : { setName: replicaSet, hosts: [member], primary: member, me: member };
  const changed = Buffer.concat([message.subarray(0, at), bson().serialize({ ...set, ...rest })]);
  changed.writeInt32LE(changed.length);
  if (operation === OP_MSG) changed.writeUInt8(changed.readUInt8(FLAGS_AT) & ~HAS_CHECKSUM, FLAGS_AT);
  return changed;
}

export class MongodbLogins implements Rewriter {
  readonly #options: LoginsOptions;
  readonly #requests = mongodbSplitter();
  readonly #replies = mongodbSplitter();
  #conversation: Conversation | null = null;

  constructor(options: LoginsOptions) {
    this.#options = options;
  }

  fromClient(piece: Buffer, reply: (bytes: Buffer) => void): readonly Buffer[] {
    return this.#requests.add(piece).filter((message) => {
      const answer = operationOf(message) === OP_MSG ? this.#answer(new MongodbMessages().add(message)[0]?.body ?? {}) : null;
      if (answer === null) return true;
      const bytes = encodeCommand(answer);
      // `responseTo` is the id of the request.
      bytes.writeInt32LE(message.readInt32LE(4), 8);
      reply(bytes);
      return false;
    });
  }

  toClient(piece: Buffer): readonly Buffer[] {
    return this.#replies.add(piece).map((message) => rewriteHello(message, this.#options));
  }

  /** Returns null for a command that the server has to answer. */
  #answer(command: Document): Document | null {
    const { scram, noteDatabase } = this.#options;
    if (DATA_COMMANDS.some((name) => name in command)) noteDatabase(String(command.$db));
    if (('createUser' in command || 'updateUser' in command) && typeof command.pwd === 'string') scram.passwords.add(command.pwd);
    if ('authenticate' in command) return { ok: 1 };
    if ('saslContinue' in command) return this.#finish(textOf(command.payload));
    if (!('saslStart' in command)) return null;
    this.#conversation = scram.begin(command.mechanism, textOf(command.payload));
    return saslReply(this.#conversation === null, this.#conversation?.serverFirst ?? '');
  }

  /** Returns null if the server has begun the conversation in its reply to `hello`, as it does for a user that the setup has created. */
  #finish(clientFinal: string): Document | null {
    const conversation = this.#conversation;
    if (conversation === null) return null;
    this.#conversation = null;
    const serverFinal = conversation.finish(clientFinal);
    if (serverFinal !== null) return saslReply(true, serverFinal);
    const errmsg = `Lightcone does not know the password of the user ${JSON.stringify(conversation.user)}: give the service the URL of \`databases.mongodb\` in its \`env\`, or create the user in \`setup\``;
    return { ok: 0, errmsg, code: AUTHENTICATION_FAILED, codeName: 'AuthenticationFailed' };
  }
}
