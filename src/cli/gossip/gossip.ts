/** `lightcone gossip join` is a member of a group of processes, and says who else comes and goes. */
import { once } from 'node:events';
import { exitCodes, LightconeError, type Value } from '../../base/core/index.ts';
import { type GroupMember, Membership, type Refusal } from '../../libraries/membership/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { PROGRAM } from '../shell/help.ts';
import { listed } from '../shell/listed.ts';
import { counted } from '../shell/report.ts';
import { secretText } from '../shell/secret.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { spreadNews } from './gossip-spread.ts';

/** Where the first member on a machine listens. */
const FIRST_PORT = 7946;

/** By then a member that is there has answered. */
const ANSWER_MS = 3000;

const said: { readonly [status in GroupMember['status']]: string } = {
  alive: 'is here',
  suspect: 'does not answer',
  dead: 'is dead',
  left: 'has left',
};

const named = ({ address, tags }: Pick<GroupMember, 'address' | 'tags'>): string => {
  const { name } = (tags ?? {}) as { readonly name?: Value };
  return typeof name === 'string' ? `${plain(name)} (${address})` : address;
};

const MOST_NAME = 60;

/** Others choose their names: a terminal must not take them for commands. */
const plain = (text: string): string => text.slice(0, MOST_NAME).replace(/[\p{Cc}\p{Cf}]/gu, '?');

/** The first member takes the port that others ask for. A member that finds it taken joins that member. */
async function join(args: Arguments, onChange: (member: GroupMember) => void, io: Io): Promise<Membership> {
  const [, ...seeds] = args.positionals;
  const [name, key, host] = [args.text('name'), args.text('key'), args.text('host')];
  const port = args.integer('port') ?? FIRST_PORT;
  const options = {
    ...(key === undefined ? {} : { key: secretText(key, io) }),
    ...(host === undefined ? {} : { host }),
    group: args.text('group') ?? 'lightcone',
    tags: name === undefined ? null : { name },
    onChange,
  };
  if (seeds.length > 0) return Membership.join({ ...options, seeds, port: args.integer('port') ?? 0 });
  try {
    return await Membership.join({ ...options, port });
  } catch (error) {
    if (!(error instanceof LightconeError) || error.data.code !== 'EADDRINUSE') throw error;
    return Membership.join({ ...options, seeds: [`${host ?? '127.0.0.1'}:${port}`] });
  }
}

const dropped: { readonly [why in Refusal]: string } = {
  garbage: 'that are no gossip',
  'too long': 'that are too long',
  'another version': 'of another version of Lightcone',
  'another group': 'of another group: is --group the same everywhere?',
  'wrong key': 'that are damaged or have another key: is --key the same everywhere?',
  'address out of reach': 'with addresses that this member cannot reach: is --host right?',
  'from the future': 'from more than an hour in the future: are all clocks right?',
};

/** Says once for each reason that messages are dropped. */
function tellDrops(member: Membership, io: Io): NodeJS.Timeout {
  const told = new Set<Refusal>();
  return setInterval(() => {
    for (const why of member.refused.keys()) {
      if (!told.has(why)) io.err(`dropping messages ${dropped[why]}`);
      told.add(why);
    }
  }, 1000);
}

async function run(args: Arguments, io: Io): Promise<number> {
  const json = args.has('json');
  const key = args.text('key');
  if (key !== undefined && !/^(env|file):/.test(key)) throw usageError('--key takes env:NAME or file:PATH, so that the key is not seen');
  const startMs = io.nowMs();
  let member: Membership | null = null;
  const early: GroupMember[] = [];
  const tell = (one: GroupMember): void => {
    if (member === null) return void early.push(one);
    if (json) return io.out(JSON.stringify({ ms: Math.round(io.nowMs() - startMs), ...one }));
    io.out(`${named(one)} ${said[one.status]} (${counted(member.members.length, 'member')})`);
  };
  member = await join(args, tell, io);
  const { address } = member;
  if (json) io.out(JSON.stringify({ ms: 0, address, status: 'alive', self: true }));
  else io.out(`This member is ${address}. Another one: ${PROGRAM} gossip join ${address}. Ctrl-C leaves.`);
  early.forEach(tell);
  member.ready({ timeoutMs: ANSWER_MS }).catch(({ code, message }: LightconeError) => code !== 'LC_CLOSED' && io.err(message));
  const drops = tellDrops(member, io);
  if (!io.interruption.aborted) await once(io.interruption, 'abort');
  clearInterval(drops);
  await member.leave();
  if (!json) io.out('left');
  return exitCodes.pass;
}

export const gossipVerb: Verb = {
  ...listed.gossip,
  positionals: [
    { name: 'action', required: true, choices: ['join', 'spread'], summary: '`join` a group, or simulate how news `spread`' },
    {
      name: 'address',
      required: false,
      repeats: true,
      summary: 'a member to join, as HOST:PORT; default: the first one on this machine',
    },
  ],
  options: [
    { name: 'name', kind: 'text', value: 'NAME', summary: 'what others call this member' },
    { name: 'host', kind: 'text', value: 'ADDRESS', summary: 'the address that others reach; needs --key', default: '127.0.0.1' },
    { name: 'port', kind: 'integer', value: 'N', min: 1, max: 65_535, summary: 'UDP and TCP port', default: String(FIRST_PORT) },
    { name: 'group', kind: 'text', value: 'NAME', summary: 'only members of one group hear each other', default: 'lightcone' },
    { name: 'key', kind: 'text', value: 'WHERE', summary: 'the key that all members share: env:NAME or file:PATH' },
    { name: 'json', kind: 'flag', summary: 'print each change as a line of JSON' },
    {
      name: 'members',
      kind: 'integer',
      value: 'N',
      min: 2,
      max: 10_000_000,
      summary: 'for `spread`: the size of the group',
      default: '1000',
    },
    { name: 'fanout', kind: 'integer', value: 'N', min: 1, max: 100, summary: 'for `spread`: members told in a round', default: '3' },
    { name: 'loss', kind: 'integer', value: 'PERCENT', min: 0, max: 95, summary: 'for `spread`: share of lost messages', default: '0' },
  ],
  examples: [
    ['gossip join', 'begins a group, or joins the one on this machine'],
    ['gossip join 10.0.0.2:7946 --host 10.0.0.3 --key env:GOSSIP_KEY', 'joins a group on other machines'],
    ['gossip spread --members 100000', 'simulates how long news takes in a large group'],
  ],
  run: async (args, io) => (args.positionals[0] === 'spread' ? spreadNews(args, io) : run(args, io)),
};
