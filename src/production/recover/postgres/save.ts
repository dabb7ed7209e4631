/** The steps that save a PostgreSQL loser's writes, and the proof that it has written nothing since. */

import type { Side } from '../situation.ts';
import { Redo, type Step, type StepContext } from '../step.ts';
import { Tally } from '../tally.ts';
import { findUnacknowledged } from './acknowledgements.ts';
import { compareDatabase, type Saving, saveDatabases, saveUnreadDatabases } from './rows/save-database.ts';
import { advanceSequences, type DrawnRange } from './sequences.ts';
import { IS_FENCED, IS_SUPERUSER, type Server } from './server.ts';
import { isRefusal, withSession } from './session.ts';
import { earlierValues } from './settings.ts';
import { literal } from './sql-text.ts';
import { type Histories, HistoryReader } from './wal/histories.ts';

export type Party = readonly [server: Server, side: Side];

/** What the later steps need to know of a save. */
export interface SaveResult {
  readonly folder: string;
  /** The loser's snapshot before the save. Any commit changes it. */
  readonly snapshot: string;
  readonly position: number;
  /** Whether both sides have their WAL back to the fork, which `pg_rewind` and the replay after it need. */
  readonly hasWal: boolean;
  /** Absent in a save of an earlier release, which did not record whole transactions. */
  readonly hasTransactions?: true;
}

/** The review has all. */
const SAID_GAPS = 5;
const SNAPSHOT = 'SELECT txid_current_snapshot()';
export const DATABASES = "SELECT datname, datallowconn FROM pg_database WHERE datname <> 'template0' ORDER BY datname";
const PREPARED = "SELECT format('the prepared transaction %L in %I, which is undecided', gid, database) FROM pg_prepared_xacts";
/** The server's own settings, without those that may hold a password, and without those of the fence. */
const SETTINGS = `SELECT format('%s = %L  # %s', name, setting, sourcefile) FROM pg_file_settings
  WHERE starts_with(sourcefile, current_setting('data_directory')) AND name !~* 'conninfo|password|passphrase|secret|_command$'
    AND NOT (sourcefile LIKE '%auto.conf' AND name = ANY($1)) ORDER BY seqno`;

export const saveResultOf = (context: StepContext, node: string): SaveResult => context.recall<SaveResult>(`save of ${node}`) as SaveResult;

/** A server that was started as a primary after its resync has a history of which the plan knows nothing. */
export const cameBackKey = (node: string): string => `restarted as primary ${node}`;
export const hasComeBack = (context: StepContext, node: string): boolean => context.recall(cameBackKey(node)) === true;

/** The database is missing, is closed, or does not admit this user. Any other error says nothing about it. */
const UNREADABLE = ['3D000', '55000', '28000', '42501'];

/** Runs `work` for each database. Returns a text for each that one of the sides does not let this user read. */
async function eachDatabase(loser: Server, work: (database: string) => Promise<void>): Promise<readonly string[]> {
  const unread: string[] = [];
  for (const [name] of await loser.use((session) => session.rows(DATABASES))) {
    const database = name as string;
    try {
      await work(database);
    } catch (error) {
      if (!isRefusal(error) || !UNREADABLE.includes(error.reason)) throw error;
      unread.push(`the database ${database} (${error.message})`);
    }
  }
  return unread;
}

async function saveConfiguration({ context, folder, files }: Saving, server: Server): Promise<void> {
  if (!(await server.holds(IS_SUPERUSER))) return;
  const earlier = earlierValues(context, server.node);
  const rows = await server.use((session) => session.rows(SETTINGS, [Object.keys(earlier)]));
  const fenced = Object.entries(earlier).flatMap(([name, value]) =>
    value === null ? [] : [`${name} = ${literal(value)}  # ALTER SYSTEM`],
  );
  await context.files.writeText(`${folder}/settings.conf`, [...rows.flat(), ...fenced].map((line) => `${line}\n`).join(''));
  files.push({ path: `${folder}/settings.conf`, use: 'its own settings before the resync' });
}

/** A transaction that was prepared before the fork is on the winner too, which may still commit it. */
async function holdUndecided(winner: Server, histories: Histories | null): Promise<void> {
  for (const [xid, name] of await winner.use((session) => session.rows('SELECT transaction, gid FROM pg_prepared_xacts'))) {
    const number = histories?.loser.transactions.numberOf(Number(xid)) ?? null;
    if (number !== null) histories?.loser.transactions.hold(number, `the winner has it as the prepared transaction ${literal(name ?? '')}`);
  }
}

const drawnKey = (winner: Server, file: string): string => `numbers drawn from ${file} of ${winner.node}`;

async function save(context: StepContext, loser: Party, winner: Party): Promise<void> {
  const [server] = loser;
  if (!(await server.holds(`${IS_FENCED} OR pg_is_in_recovery()`)))
    throw new Redo(`fence ${server.node}`, `${server.node} is no longer fenced`);
  await server.prepareReading();
  const position = await server.flushedPosition();
  const snapshot = (await server.use((session) => session.value(SNAPSHOT))) as string;
  const history = await HistoryReader.open(
    context,
    hasComeBack(context, server.node) ? [server, { ...loser[1], forks: {} }] : loser,
    winner,
  );
  const saving: Saving = {
    context,
    servers: [server, winner[0]],
    histories: () => history.current(position),
    whyUnacknowledged: await findUnacknowledged(context, server, winner[0]),
    folder: context.folderToSave(server.node),
    tally: new Tally(),
    drawnFrom: (file) => context.recall<readonly DrawnRange[]>(drawnKey(winner[0], file)) ?? [],
    pending: [],
    compared: new Set(),
    hasSharedCatalogs: false,
    gaps: [],
    files: [],
  };
  // Most of the WAL is read before any snapshot holds back the winner's vacuum.
  await holdUndecided(winner[0], await saving.histories());
  let unread: readonly string[];
  try {
    unread = await eachDatabase(server, (database) => compareDatabase(saving, database));
    await saveDatabases(saving);
  } finally {
    for (const { spool } of saving.pending) spool.close();
  }
  await saveUnreadDatabases(saving);
  await saveConfiguration(saving, server);
  const prepared = (await server.use((session) => session.rows(PREPARED))).map(([text]) => text as string);
  const unknown = history.problem === null ? [] : [`which side made each difference (${history.problem})`];
  const gaps = [...unknown, ...unread, ...saving.gaps, ...prepared];
  const result: SaveResult = {
    folder: saving.folder,
    snapshot,
    position,
    hasWal: history.isInPgWal,
    hasTransactions: true,
  };
  for (const gap of gaps.slice(0, SAID_GAPS)) context.say(`Not saved row by row: ${gap}.`);
  if (gaps.length > SAID_GAPS) context.say(`And ${gaps.length - SAID_GAPS} more, which the review lists.`);
  context.remember(`save of ${server.node}`, result);
  context.reportSaved({ node: server.node, ...saving.tally.summary, gaps, files: saving.files });
}

/** Throws Redo if the loser has committed anything since it was saved, or could. */
export async function checkUnchanged(context: StepContext, server: Server): Promise<void> {
  const { node } = server;
  if (!(await server.holds(`${IS_FENCED} OR pg_is_in_recovery()`))) throw new Redo(`fence ${node}`, `${node} is no longer fenced`);
  if ((await server.use((session) => session.value(SNAPSHOT))) !== saveResultOf(context, node).snapshot)
    throw new Redo(`save ${node}`, `${node} has committed since it was saved, perhaps through a subscription or a background worker`);
}

export const sequencesStep = (loser: Server, winner: Server): Step => ({
  id: `advance sequences past ${loser.node}`,
  title: `Advance the sequences of ${winner.node} past those of ${loser.node}, so that no new row takes a saved row's number`,
  undo: 'unneeded',
  async run(context) {
    await loser.prepareReading();
    let advanced = 0;
    const record = (file: string, drawn: readonly DrawnRange[]): void => {
      const key = drawnKey(winner, file);
      context.remember(key, [...(context.recall<readonly DrawnRange[]>(key) ?? []), ...drawn]);
      advanced++;
    };
    await eachDatabase(loser, async (name) => {
      await withSession(loser.read(name), (own) => withSession(winner.open(name), (other) => advanceSequences(own, other, record)));
    });
    if (advanced > 0) context.say(`Sequences advanced: ${advanced}.`);
  },
});

export const saveStep = (loser: Party, winner: Party): Step => ({
  id: `save ${loser[0].node}`,
  title: `Save the transactions that only ${loser[0].node} committed, and find their conflicts (where both sides used the same sequences or counters, expect few to be put back)`,
  undo: 'unneeded',
  run: (context) => save(context, loser, winner),
});
