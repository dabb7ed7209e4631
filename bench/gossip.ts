/**
 * Gossip: a hundred members with sockets of their own and default times, and news in large simulated groups. The peer is
 * memberlist, which tells news every 200 ms where Lightcone takes 50 ms.
 */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type JoinOptions, Membership } from '../src/libraries/membership/index.ts';
import { gossipRounds } from '../src/production/plan/index.ts';
import { spread } from '../src/protocols/gossip/index.ts';
import { allKnowAll, closeGroup, startGroup, until } from '../tools/soaks/gossip-group.ts';
import { cpuSeconds, type Figure, median, NO_SLOWER, type Timing } from './measure.ts';

export const name = 'gossip';
export const rounds = 1;

const MEMBERS = 100;
const GROUPS = 3;
const SEEDS = Array.from({ length: 21 }, (_, i) => i + 1);
const FANOUT = 3;

const secondsSince = (ms: number): number => (performance.now() - ms) / 1000;

type Life = { readonly [step in 'joined' | 'noticed' | 'told' | 'healed']: number };

const GOPATH = '/usr/share/gocode';
const hasPeer = existsSync(join(GOPATH, 'src/github.com/hashicorp/memberlist'));

function lifeOfPeer(): Partial<Life> {
  const env = { ...process.env, GOPATH, GO111MODULE: 'off' };
  return JSON.parse(execFileSync('go', ['run', join(import.meta.dirname, 'memberlist.go'), `${MEMBERS}`], { env, encoding: 'utf8' }));
}

/** Seconds of one group: it starts, one member dies, and then all restart on their ports. */
async function lifeOfGroup(): Promise<Life> {
  const deathsMs: number[] = [];
  const options: JoinOptions = { onChange: ({ status }) => status === 'dead' && deathsMs.push(performance.now()) };
  const startMs = performance.now();
  const group = await startGroup(new Array(MEMBERS).fill(0), options);
  await allKnowAll(group);
  const joined = secondsSince(startMs);

  await sleep(2000);
  const killedMs = performance.now();
  await group.at(-1)?.close();
  await until('all know of the death', () => deathsMs.length >= MEMBERS - 1);
  const [firstMs, lastMs] = [Math.min(...deathsMs), Math.max(...deathsMs)];

  // One more member outlives the restart, and remembers the incarnations of before.
  const survivor = await Membership.join({ seeds: [group[0].address], tags: 'again' });
  await allKnowAll([survivor], MEMBERS);
  await closeGroup(group);
  const restartMs = performance.now();
  const ports = group.map(({ address }) => Number(address.split(':')[1]));
  const again = [survivor, ...(await startGroup(ports, { seeds: [survivor.address], tags: 'again' }))];
  const isHealed = ({ members }: Membership): boolean => members.filter(({ tags }) => tags === 'again').length === again.length;
  await until('all know the new incarnations', () => again.every(isHealed));
  const healed = secondsSince(restartMs);
  await closeGroup(again);
  return { joined, noticed: (firstMs - killedMs) / 1000, told: (lastMs - firstMs) / 1000, healed };
}

async function realGroups(): Promise<Timing[]> {
  const [lives, peers]: [Life[], Partial<Life>[]] = [[], []];
  if (!hasPeer) console.log('  memberlist is not measured: apt-get install golang-go golang-github-hashicorp-memberlist-dev');
  for (let i = 0; i < GROUPS; i++) {
    lives.push(await lifeOfGroup());
    if (hasPeer) peers.push(lifeOfPeer());
  }
  const figure = (of: keyof Life, metric: string): Timing => {
    const [values, theirs] = [lives.map((life) => life[of]), peers.flatMap((life) => life[of] ?? [])];
    const peer =
      theirs.length === 0 ? '' : `; memberlist ${median(theirs).toFixed(2)}: ${(median(theirs) / median(values)).toFixed(1)} times as long`;
    const note = `median of ${GROUPS} groups; slowest ${Math.max(...values).toFixed(2)}${peer}`;
    return { metric: `${MEMBERS} members: ${metric}`, value: median(values), unit: 's', note };
  };
  return [
    { ...figure('joined', 'all know all after a joint start'), bar: NO_SLOWER, resolution: 0.5 },
    figure('noticed', 'the first knows of a death'),
    { ...figure('told', 'from then until all know'), bar: NO_SLOWER, resolution: 0.1 },
    figure('healed', 'all know all after a restart of all'),
  ];
}

const roundsOf = (members: number): number[] => SEEDS.map((seed) => spread({ members, fanout: FANOUT, seed }).rounds);
const RUNS = `${SEEDS.length} runs, fan-out ${FANOUT}`;

function simulatedRate(): Timing {
  let total = 0;
  const seconds = cpuSeconds(() => {
    total = roundsOf(100_000).reduce((sum, each) => sum + each);
  });
  return { metric: '100,000 simulated members', value: total / seconds, unit: 'rounds/CPU-s', isRate: true, bar: NO_SLOWER, note: RUNS };
}

export const timings = async (): Promise<Timing[]> => [simulatedRate(), ...(await realGroups())];

export async function run(): Promise<Figure[]> {
  const before = process.memoryUsage.rss();
  roundsOf(100_000);
  const megabytes = (process.resourceUsage().maxRSS * 1024 - before) / 1e6;
  const missed = (exchangeEvery: number): number =>
    SEEDS.reduce(
      (sum, seed) => sum + spread({ members: 100_000, fanout: FANOUT, rounds: 4, lossPpm: 500_000, exchangeEvery, seed }).missed,
      0,
    );
  return [
    {
      metric: 'memory of 100,000 simulated members',
      value: megabytes,
      unit: 'MB',
      bar: '<= 64',
      note: 'peak resident memory of the process, less what it had before',
    },
    { metric: 'missed with 50 % loss', value: missed(5), unit: 'members', bar: '= 0', note: `${RUNS}; by rumours alone ${missed(0)}` },
    ...[1000, 10_000, 100_000].map((members): Figure => {
      const [measured, theory] = [median(roundsOf(members)), gossipRounds({ members, fanout: FANOUT })];
      const metric = `${members.toLocaleString('en')} members: rounds to reach all, from theory`;
      return {
        metric,
        value: Math.abs(measured - theory),
        unit: 'rounds',
        bar: '<= 1',
        note: `median ${measured}, formula ${theory.toFixed(1)}`,
      };
    }),
  ];
}
