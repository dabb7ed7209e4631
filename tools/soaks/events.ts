/**
 * `npm run soak -- events`: 16 writers on PostgreSQL, while writers, subscribers and the server are killed. Afterwards the
 * store is compared with what the writers were told, and subscribers with the store. Beside them runs a reader that only asks
 * for higher positions.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { exitCodes, LightconeError } from '../../src/base/core/index.ts';
import { type EventStore, openEventStore } from '../../src/libraries/event-store/index.ts';
import { sqlSession } from '../../src/libraries/event-store/testing.ts';
import { hasPostgres, type OwnPostgres, ownPostgres } from '../../test/support/own-postgres.ts';
import { parcels, type Soaked, streams, tally } from './event-roles.ts';

const worker = fileURLToPath(new URL('event-worker.ts', import.meta.url));
const roles = ['writer', 'writer', 'writer', 'writer', 'parcels', 'parcels', 'tally'];
/** Between two kills there are at least this time, and this many events: some processes may only just have started. */
const KILL_MS = 500;
const KILL_EVENTS = 100;
/** Each so many-th victim is the server, and there is at least one. */
const SERVER_EVERY = 4;
/** How often the reader looks that only asks for higher positions. */
const LOOK_MS = 5;
const LAST = 'last';

export interface Outcome {
  readonly killed: { readonly writers: number; readonly subscribers: number; readonly server: number };
  readonly acknowledged: number;
  /** Acknowledged, and not there. */
  readonly lost: number;
  /** Stored, counted or answered twice. */
  readonly doubled: number;
  /** Not counted, or not answered. */
  readonly skipped: number;
  /** Refused, and there. */
  readonly refusedButStored: number;
  /** What the reader never saw that only asks for higher positions. */
  readonly missedByPosition: number;
}

interface Team {
  readonly told: { readonly stored: string[]; readonly refused: string[] };
  /** How often the writers said something. */
  readonly answers: () => number;
  /** Kills the process in this place, and starts another one in it. */
  replace(place: number): Promise<void>;
  end(): Promise<void>;
}

function teamOn(address: string): Team {
  const told: Team['told'] = { stored: [], refused: [] };
  let started = 0;
  let answers = 0;
  const start = (role: string | undefined): readonly [ChildProcess, Promise<unknown>] => {
    const child = spawn(process.execPath, [worker, String(role), address, `w${started++}`], { stdio: ['pipe', 'pipe', 'inherit'] });
    let text = '';
    child.stdout.on('data', (piece: Buffer) => {
      text += piece;
      answers++;
    });
    const closed = once(child, 'close').then(() => {
      // Behind the last line end stands what the process was about to say.
      for (const line of text.split('\n').slice(0, -1)) {
        const [outcome, id = ''] = line.split(' ');
        told[outcome as keyof Team['told']].push(id);
      }
    });
    return [child, closed];
  };
  const team = roles.map(start);
  const kill = async ([child, closed]: readonly [ChildProcess, Promise<unknown>]): Promise<void> => {
    child.kill('SIGKILL');
    await closed;
  };
  return {
    told,
    answers: () => answers,
    async replace(place) {
      await kill(team[place] as (typeof team)[number]);
      team[place] = start(roles[place]);
    },
    end: async () => void (await Promise.all(team.map(kill))),
  };
}

/** The positions that somebody sees who only asks for higher ones. */
async function readByPosition(address: string, signal: AbortSignal): Promise<Set<number>> {
  const seen = new Set<number>();
  let highest = 0;
  while (!signal.aborted)
    try {
      const session = await sqlSession(address);
      while (!signal.aborted) {
        for (const [position] of await session.query('SELECT position FROM lightcone.events WHERE position > $1 ORDER BY 1', highest)) {
          highest = Number(position);
          seen.add(highest);
        }
        await sleep(LOOK_MS);
      }
      await session.close();
    } catch (error) {
      if (!(error instanceof LightconeError)) throw error;
      await sleep(LOOK_MS);
    }
  return seen;
}

/** Waits until the parcels of all orders have been sent: the last order of each stream says so. */
async function answered(store: EventStore<Soaked>): Promise<void> {
  for (const stream of streams) await store.append(stream, [{ type: 'Ordered', data: `${LAST} ${stream}` }]);
  const stop = new AbortController();
  const working = parcels(store, stop.signal);
  let open = streams.length;
  for await (const { data } of store.follow({ types: ['Sent'] }, { signal: stop.signal }))
    if (data.startsWith(LAST) && --open === 0) stop.abort();
  await working;
}

async function compared(store: EventStore<Soaked>, { stored, refused }: Team['told'], seen: ReadonlySet<number>) {
  const there = { Noted: [] as string[], Ordered: [] as string[], Sent: [] as string[] };
  let missedByPosition = 0;
  for await (const { type, data, position } of store.read()) {
    there[type].push(data);
    if (!seen.has(position)) missedByPosition++;
  }
  const written = new Set([...there.Noted, ...there.Ordered]);
  const sent = new Set(there.Sent);
  const projection = store.projection(tally);
  await projection.catchUp();
  let doubled = there.Noted.length + there.Ordered.length - written.size + there.Sent.length - sent.size;
  let skipped = there.Ordered.filter((id) => !sent.has(id)).length;
  for await (const [stream, counted] of projection.all()) {
    doubled += counted.doubled;
    skipped += counted.skipped + (await store.state({ initial: () => 0, evolve: (sum) => sum + 1 }, { stream })).state - counted.last;
  }
  const lost = stored.filter((id) => !written.has(id)).length;
  return {
    acknowledged: stored.length,
    lost,
    doubled,
    skipped,
    refusedButStored: refused.filter((id) => written.has(id)).length,
    missedByPosition,
  };
}

async function soakOn(server: OwnPostgres, forMs: number, signal?: AbortSignal): Promise<Outcome> {
  const address = await server.database('soak');
  const store = openEventStore<Soaked>(address);
  await store.head();
  const stop = new AbortController();
  const reading = readByPosition(address, stop.signal);
  const team = teamOn(address);
  const killed = { writers: 0, subscribers: 0, server: 0 };
  const end = performance.now() + forMs;
  const isInterrupted = (): boolean => signal?.aborted === true;
  for (let victim = 1; !isInterrupted() && (performance.now() < end || victim <= SERVER_EVERY); victim++) {
    const before = team.answers();
    do await sleep(KILL_MS);
    while (!isInterrupted() && team.answers() < before + KILL_EVENTS);
    if (victim % SERVER_EVERY === 0) {
      await server.kill();
      await server.start();
      killed.server++;
    } else {
      const place = Math.floor(Math.random() * roles.length);
      await team.replace(place);
      killed[roles[place] === 'writer' ? 'writers' : 'subscribers']++;
    }
  }
  await team.end();
  try {
    await answered(store);
    stop.abort();
    return { killed, ...(await compared(store, team.told, await reading)) };
  } finally {
    await store.close();
  }
}

/**
 * Runs for so long, and until it has killed the server once, or until it is interrupted. Then it waits until all subscribers
 * have finished.
 */
export async function soakEvents(forMs: number, signal?: AbortSignal): Promise<Outcome> {
  if (!hasPostgres) throw new LightconeError('LC_ENVIRONMENT', 'PostgreSQL is not installed: npx lightcone doctor');
  const server = await ownPostgres();
  try {
    return await soakOn(server, forMs, signal);
  } finally {
    await server.end();
  }
}

function verdictOf({ acknowledged, lost, doubled, skipped, refusedButStored }: Outcome): 'pass' | 'violation' | 'unknown' {
  if (lost + doubled + skipped + refusedButStored > 0) return 'violation';
  return acknowledged === 0 ? 'unknown' : 'pass';
}

/** Soaks, tells what came of it, and returns the exit code. */
export async function soakAndTell(forMs: number): Promise<number> {
  console.log(`16 writers on PostgreSQL for ${forMs / 1000} s, while writers, subscribers and the server are killed.`);
  const interruption = new AbortController();
  process.once('SIGINT', () => interruption.abort());
  const outcome = await soakEvents(forMs, interruption.signal);
  const { killed, acknowledged, lost, doubled, skipped, refusedButStored, missedByPosition } = outcome;
  console.log(`Killed: ${killed.writers} times 4 writers, ${killed.subscribers} subscribers, ${killed.server} times the server.
${acknowledged} events acknowledged: ${lost} lost, ${doubled} doubled, ${skipped} skipped; ${refusedButStored} refused and yet stored.
A reader that only asks for higher positions skipped ${missedByPosition}.
${verdictOf(outcome).toUpperCase()}`);
  return exitCodes[verdictOf(outcome)];
}
