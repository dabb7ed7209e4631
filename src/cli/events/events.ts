/** `lightcone events` looks into an event store from outside of the application that writes it. */
import { createReadStream, existsSync } from 'node:fs';
import { exitCodes, LightconeError } from '../../base/core/index.ts';
import {
  describeStore,
  type Event,
  type EventStore,
  type Filter,
  type Fold,
  importEvents,
  openEventStore,
  parseTime,
  type Recorded,
  type Span,
  toLine,
  verifyDatabase,
  verifyFile,
} from '../../libraries/event-store/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { listed } from '../shell/listed.ts';
import { fileError, refuseUnwritable, writeOutputPieces } from '../shell/output-file.ts';
import { defaultExportOf } from '../shell/user-module.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { textLines } from './text-lines.ts';

/** Events that are printed or written in one piece. */
const PIECE = 500;
const SHOWN_FIRST = 10;

const isFile = (store: string): boolean => !/^postgres(ql)?:\/\//.test(store);

function filterOf(args: Arguments): Filter {
  const [stream, types, tags] = [args.text('stream'), args.texts('type'), args.texts('tag')];
  return { ...(stream === undefined ? {} : { stream }), ...(types.length === 0 ? {} : { types }), ...(tags.length === 0 ? {} : { tags }) };
}

/** Counts events by type: what can be said of every store. */
const counts: Fold<{ [type: string]: number }> = {
  initial: () => Object.create(null),
  evolve(counted, { type }) {
    counted[type] = (counted[type] ?? 0) + 1;
    return counted;
  },
};

async function foldOf(module: string | undefined): Promise<Fold<unknown>> {
  if (module === undefined) return counts as Fold<unknown>;
  const found = (await defaultExportOf(module)) as Partial<Fold<unknown>> | undefined;
  if (typeof found?.initial === 'function' && typeof found.evolve === 'function') return found as Fold<unknown>;
  throw new LightconeError('LC_FILE', `${module} has no default export with initial and evolve`, { module });
}

function spanOf(moment: string | undefined): Span {
  if (moment === undefined) throw usageError('events at needs a moment, such as 2026-12-22T12:00, or a position');
  if (/^\d{1,15}$/.test(moment)) return { upTo: Number(moment) };
  const until = new Date(parseTime(moment, 'local'));
  if (Number.isNaN(until.getTime()))
    throw usageError(`a moment is a time such as 2026-12-22T12:00, or a position, not ${JSON.stringify(moment)}`);
  return { until };
}

async function* mapped(events: AsyncIterable<Recorded>, line: (event: Recorded) => string): AsyncGenerator<string, void, undefined> {
  for await (const event of events) yield line(event);
}

/** Joins lines to larger pieces, counts them, and stops after Ctrl-C. */
async function* pieces(all: AsyncIterable<string>, io: Io): AsyncGenerator<string, void, undefined> {
  let lines: string[] = [];
  let count = 0;
  for await (const line of all) {
    lines.push(line);
    count++;
    if (lines.length < PIECE) continue;
    yield lines.join('\n');
    lines = [];
    io.progress(`${count} lines`);
    io.breathe(() => `after ${count} lines`);
  }
  if (lines.length > 0) yield lines.join('\n');
}

async function tail(store: EventStore, args: Arguments, io: Io): Promise<void> {
  let shown = 0;
  const after = Math.max(0, (await store.head()) - SHOWN_FIRST);
  for await (const event of store.follow(filterOf(args), { after, signal: io.interruption })) {
    io.out(toLine(event));
    shown++;
  }
  io.breathe(() => `after ${shown} events`);
}

async function exported(store: EventStore, args: Arguments, io: Io): Promise<void> {
  const filter = filterOf(args);
  const isWhole = Object.keys(filter).length === 0;
  const lines = pieces(store.lines(isWhole ? undefined : filter), io);
  const file = args.text('out');
  if (file === undefined) for await (const piece of lines) io.out(piece);
  else
    await writeOutputPieces(
      file,
      (async function* () {
        for await (const piece of lines) yield `${piece}\n`;
      })(),
    );
}

async function replayed(store: EventStore, args: Arguments, io: Io): Promise<void> {
  const { initial, evolve } = await foldOf(args.text('state'));
  let state = initial();
  const line = (event: Recorded): string => {
    state = evolve(state, event);
    const { position, time, stream, type } = event;
    return JSON.stringify({ position, time: new Date(time).toISOString(), stream, type, state });
  };
  for await (const piece of pieces(mapped(store.read(filterOf(args)), line), io)) io.out(piece);
}

async function imported(store: string, file: string | undefined, io: Io): Promise<void> {
  if (file === undefined) throw usageError('events import needs a FILE of JSON Lines, or - for standard input');
  if (file !== '-' && !existsSync(file)) throw new LightconeError('LC_FILE', `${file} cannot be read: there is no such file`);
  const name = describeStore(store);
  const input = file === '-' ? process.stdin : createReadStream(file);
  try {
    const count = await importEvents(store, textLines(input), (sofar) => {
      io.progress(`${sofar} events`);
      io.breathe(() => 'nothing was imported');
    });
    io.out(`${count} events imported into ${name}`);
  } catch (error) {
    throw fileError(error, file);
  }
}

async function verified(store: string, io: Io): Promise<number> {
  const { events, problem } = await (isFile(store) ? verifyFile : verifyDatabase)(store, (sofar) => {
    io.progress(`${sofar} events`);
    io.breathe(() => `${sofar} events are whole`);
  });
  // An address may contain a password.
  const name = isFile(store) ? store : 'the store';
  io.out(problem === null ? `${name} is whole: ${events} events` : `${name} is damaged after ${events} events: ${problem}`);
  return problem === null ? exitCodes.pass : exitCodes.violation;
}

async function run(args: Arguments, io: Io): Promise<number> {
  const [action, argument] = args.positionals as readonly [string, string?];
  const where = args.text('store');
  if (where === undefined) throw usageError(`events ${action} needs --store FILE or --store postgres://...`);
  if (argument !== undefined && action !== 'at' && action !== 'import')
    throw usageError(`events ${action} takes no ${JSON.stringify(describeStore(argument))}`);
  if (action === 'import') {
    await imported(where, argument, io);
    return exitCodes.pass;
  }
  refuseUnwritable(args.text('out'));
  if (action === 'verify') return verified(where, io);
  const span = action === 'at' ? spanOf(argument) : {};
  const store = openEventStore<Event>(where, { mustExist: true, anyVersion: true });
  try {
    if (action === 'at') io.out(JSON.stringify((await store.state(await foldOf(args.text('state')), filterOf(args), span)).state, null, 2));
    if (action === 'tail') await tail(store, args, io);
    if (action === 'export') await exported(store, args, io);
    if (action === 'replay') await replayed(store, args, io);
  } finally {
    await store.close();
  }
  return exitCodes.pass;
}

export const eventsVerb: Verb = {
  ...listed.events,
  positionals: [
    {
      name: 'action',
      required: true,
      choices: ['tail', 'at', 'replay', 'verify', 'export', 'import'],
      summary: 'what to do',
    },
    {
      name: 'moment',
      required: false,
      summary: 'after `at`: a time or a position; after `import`: a file of JSON Lines, or - for standard input',
    },
  ],
  options: [
    { name: 'store', kind: 'text', value: 'FILE', summary: 'the event store: a file, or postgres://user@host/database' },
    {
      name: 'state',
      kind: 'text',
      value: 'MODULE',
      summary: 'module that computes the state: its default export has the functions `initial` and `evolve`; default: count events by type',
    },
    { name: 'stream', kind: 'text', value: 'NAME', summary: 'only events of this stream' },
    { name: 'type', kind: 'text', value: 'TYPE', summary: 'only events of this type; repeat it for several types', repeats: true },
    { name: 'tag', kind: 'text', value: 'TAG', summary: 'only events with this tag; repeat it to require several tags', repeats: true },
    { name: 'out', kind: 'text', value: 'FILE', summary: 'write the events of `export` to a new file' },
  ],
  examples: [
    ['events tail --store bank.db', 'prints the last events, then new ones as they arrive'],
    ['events at 2026-12-22T12:00 --store bank.db --state examples/bank/bank.ts', 'prints the state at noon: all balances'],
    ['events replay --store bank.db --tag ann', 'prints the state after each event'],
    ['events verify --store bank.db', 'checks the store for changed or lost events; the exit code is 1 if there are any'],
    ['events export --store bank.db --out bank.jsonl', 'writes all events as JSON Lines, which `import` reads'],
  ],
  run,
};
