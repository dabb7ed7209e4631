/** Finds out which commands a user may not run, without running them. Each is given as an example with the right number of words. */
import { ServerError } from '../step.ts';
import { isDenied, type Server } from './server.ts';

export const TO_LOCK = ['CLIENT SETNAME x', 'CLIENT LIST'];
export const TO_READ_STREAM = ['PSYNC ? -1', 'REPLCONF capa eof'];
const READS = `TYPE k, PTTL k, MEMORY USAGE k, DUMP k, STRLEN k, GET k, GETRANGE k 0 1, LLEN k, LRANGE k 0 1, SCARD k, SMEMBERS k, SSCAN k 0,
  ZCARD k, ZRANGE k 0 1, HLEN k, HGETALL k, HSCAN k 0, XLEN k, XRANGE k - +, XINFO STREAM k, XINFO GROUPS k, XINFO CONSUMERS k g, XPENDING k g`;
export const TO_COMPARE = [
  ...TO_READ_STREAM,
  'COMMAND INFO x',
  'COMMAND GETKEYS GET k',
  'EVAL x 0',
  'SELECT 0',
  'TIME',
  ...READS.split(/,\s+/),
];
const WRITES = `EVALSHA x 0, MULTI, EXEC, DISCARD, WATCH k, UNWATCH, EXISTS k, SETBIT k 0 1, RESTORE k 0 x, RENAME k k, UNLINK k, PEXPIREAT k 1,
  APPEND k x, RPUSH k x, SADD k x, ZADD k 1 x, HSET k x x, XADD k * x x, XSETID k 1, XGROUP CREATE k g 0, XCLAIM k g c 0 1`;
export const TO_REAPPLY = [...TO_LOCK, ...WRITES.split(/,\s+/)];

/** Stands for any key. A user whose patterns leave out some keys is very unlikely to have this one. */
const ANY_KEY = 'lightcone:fence-probe';
const WITH_SUBCOMMANDS = /^(CLIENT|COMMAND|CONFIG|MEMORY|PUBSUB|SCRIPT|SENTINEL|XGROUP|XINFO)$/;

/** Both ways answer ERR for a command that was renamed. */
const falseIfUnknown = (error: unknown): false | Promise<never> =>
  error instanceof ServerError && error.reason === 'ERR' ? false : Promise.reject(error);

type Check = (server: Server, words: readonly string[]) => Promise<boolean>;

const CHECKS: readonly Check[] = [
  async (server, words) => String(await server.call('ACL', 'DRYRUN', server.address.user ?? 'default', ...words)) === 'OK',
  async (server, words) => (await server.call('EVAL', 'return redis.acl_check_cmd(unpack(ARGV))', '0', ...words)) === 1,
];

/** Null: it cannot be found out, because the server is older than Redis 7, or the user may run neither ACL DRYRUN nor EVAL. */
export async function missingRights(server: Server, examples: readonly string[]): Promise<readonly string[] | null> {
  for (const check of CHECKS) {
    const works = await check(server, ['INFO']).catch((error: unknown) => (isDenied(error) ? false : falseIfUnknown(error)));
    if (!works) continue;
    const missing: string[] = [];
    for (const example of examples) {
      const words = example.split(' ').map((word) => (word === 'k' ? ANY_KEY : word));
      if (!(await check(server, words).catch(falseIfUnknown))) missing.push(example);
    }
    return missing;
  }
  return null;
}

/** What an administrator does about missing rights. */
export function grantFor({ address }: Server, examples: readonly string[]): string {
  const rules = examples.map((example) => {
    const [name = '', subcommand] = example.split(' ');
    return `+${WITH_SUBCOMMANDS.test(name) ? `${name}|${subcommand}` : name}`.toLowerCase();
  });
  const keys = examples.some((example) => example.split(' ').includes('k')) ? ' ~*' : '';
  return `run ACL SETUSER ${address.user ?? 'default'}${keys} ${[...new Set(rules)].join(' ')} there`;
}
