/** Commands that need more than the keys: about a connection, transactions, channels and scripts. */
import { createHash } from 'node:crypto';
import { integer, matcher, optionsOf, Unsupported } from './command.ts';
import { Failure, OK, type Reply, Several, Status } from './reply.ts';
import { runScript } from './scripts.ts';
import type { Session } from './session.ts';

/** The version whose answers these are. */
const VERSION = '7.0.15';

/** undefined: it has answered by itself, or will. */
type Run = (session: Session, ...words: string[]) => Reply | undefined;

/** Each channel is answered by itself. Without names: all that there are. */
const subscribes =
  (kind: 'channels' | 'patterns', adds: boolean): Run =>
  (session, ...names) => {
    const set = session[kind];
    const word = `${kind === 'patterns' ? 'p' : ''}${adds ? '' : 'un'}subscribe`;
    const chosen = names.length > 0 ? names : [...set];
    for (const name of chosen.length > 0 ? chosen : [null]) {
      if (name !== null) adds ? set.add(name) : set.delete(name);
      session.answer(new Several('push', [word, name, session.channels.size + session.patterns.size]));
    }
    return undefined;
  };

/** How many heard it. */
const publish: Run = ({ shared }, channel, message) => {
  let heard = 0;
  const tell = (session: Session, ...items: readonly string[]): void => {
    heard++;
    session.answer(new Several('push', items));
  };
  for (const session of shared.sessions) if (session.channels.has(channel)) tell(session, 'message', channel, message);
  for (const session of shared.sessions)
    for (const pattern of session.patterns) if (matcher(pattern)(channel)) tell(session, 'pmessage', pattern, channel, message);
  return heard;
};

const hello: Run = (session, version, ...words) => {
  if (version !== undefined && version !== '2' && version !== '3') throw new Failure('NOPROTO unsupported protocol version');
  const options = optionsOf('HELLO', words, { SETNAME: 1, AUTH: 2 });
  if (options.has('AUTH')) throw new Unsupported('a password');
  session.name = options.get('SETNAME')?.[0] ?? session.name;
  if (version !== undefined) session.protocol = Number(version);
  const about = { server: 'redis', version: VERSION, proto: session.protocol, id: session.id, mode: 'standalone', role: 'master' };
  return new Several('map', [...Object.entries(about).flat(), 'modules', []]);
};

const client: Run = (session, given, ...words) => {
  const what = given.toUpperCase();
  const [name = ''] = words;
  if (what === 'ID') return session.id;
  if (what === 'GETNAME') return session.name === '' ? null : session.name;
  if (what === 'SETNAME') session.name = name;
  // Clients ask for it, and only a hosted Redis has it.
  else if (what === 'MAINT_NOTIFICATIONS') throw new Failure(`ERR unknown subcommand '${given}'. Try CLIENT HELP.`);
  else if (what !== 'SETINFO') throw new Unsupported(`CLIENT ${what}`);
  return OK;
};

const evaluate: Run = (session, script, ...words) => {
  const reply = runScript(session.database, script, words);
  session.shared.scripts.set(hashOf(script), script);
  return reply;
};

const hashOf = (script: string): string => createHash('sha1').update(script, 'latin1').digest('hex');

const scripts: Run = ({ shared }, given, ...words) => {
  const what = given.toUpperCase();
  const [script = ''] = words;
  if (what === 'EXISTS') return words.map((hash) => (shared.scripts.has(hash.toLowerCase()) ? 1 : 0));
  if (what !== 'LOAD' || words.length !== 1) throw new Unsupported(`SCRIPT ${what}`);
  shared.scripts.set(hashOf(script), script);
  return hashOf(script);
};

const select: Run = (session, word) => {
  const database = session.shared.databases[integer(word)];
  if (database === undefined) throw new Failure('ERR DB index is out of range');
  session.database = database;
  return OK;
};

const ping: Run = (session, text) => {
  if (session.protocol === 2 && session.channels.size + session.patterns.size > 0) return ['pong', text ?? ''];
  return text ?? new Status('PONG');
};

export const sessionCommands: { readonly [name: string]: readonly [words: number, run: Run] } = {
  PING: [-1, ping],
  AUTH: [3, () => OK],
  HELLO: [-1, hello],
  CLIENT: [-2, client],
  SELECT: [2, select],
  INFO: [-1, () => `redis_version:${VERSION}\r\nredis_mode:standalone\r\nloading:0\r\nrole:master\r\nconnected_slaves:0\r\n`],
  FLUSHALL: [
    -1,
    ({ shared }, ...words) => {
      optionsOf('FLUSHALL', words, { ASYNC: 0, SYNC: 0 });
      for (const database of shared.databases) database.clear();
      return OK;
    },
  ],
  MULTI: [1, (session) => session.begin()],
  EXEC: [1, (session) => session.execute()],
  DISCARD: [1, (session) => session.discard()],
  WATCH: [-2, (session, ...names) => session.watch(names)],
  UNWATCH: [1, (session) => session.unwatch()],
  SUBSCRIBE: [-2, subscribes('channels', true)],
  UNSUBSCRIBE: [-1, subscribes('channels', false)],
  PSUBSCRIBE: [-2, subscribes('patterns', true)],
  PUNSUBSCRIBE: [-1, subscribes('patterns', false)],
  PUBLISH: [3, publish],
  EVAL: [-3, evaluate],
  EVALSHA: [
    -3,
    (session, hash, ...words) => {
      const script = session.shared.scripts.get(hash.toLowerCase());
      if (script === undefined) throw new Failure('NOSCRIPT No matching script. Please use EVAL.');
      return runScript(session.database, script, words);
    },
  ],
  SCRIPT: [-2, scripts],
  QUIT: [
    1,
    (session) => {
      session.answer(OK);
      session.end();
      return undefined;
    },
  ],
};
