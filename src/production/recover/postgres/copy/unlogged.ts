/** Saves the rows of unlogged tables and the values of unlogged sequences, which a base backup leaves out. */
import { refusal } from '../../situation.ts';
import type { StepContext } from '../../step.ts';
import { checkUnchanged, saveResultOf } from '../save.ts';
import type { Server } from '../server.ts';
import { isRefusal, type Session, withSession } from '../session.ts';
import { literal, quoted } from '../sql-text.ts';
import { UNLOGGED, type UnloggedData } from './contents.ts';

export const UNLOGGED_RELATIONS = `pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE relpersistence = 'u' AND relkind IN ('r', 'S')`;
/** A limit of -2 marks a database whose DROP was interrupted. */
const DATABASES = `SELECT oid, datname, pg_encoding_to_char(encoding) FROM pg_database WHERE oid = ANY($1) AND datconnlimit <> -2 ORDER BY oid`;

/** How many transactions a snapshot shows as ended. */
function endedIn(snapshot: string): bigint {
  const [, next = '0', running = ''] = snapshot.split(':');
  return BigInt(next) - BigInt(running === '' ? 0 : running.split(',').length);
}

/** A resumed recovery gives the rescuer a new password. That commit, if it is the only one, does not outdate the save. */
async function prepareReading(context: StepContext, server: Server): Promise<void> {
  await checkUnchanged(context, server);
  if (!(await server.prepareReading())) return;
  const save = saveResultOf(context, server.node);
  const snapshot = (await server.use((session) => session.value('SELECT txid_current_snapshot()'))) as string;
  if (endedIn(snapshot) === endedIn(save.snapshot) + 1n) context.remember(`save of ${server.node}`, { ...save, snapshot });
}

type Relations = Pick<UnloggedData, 'tables' | 'sequences'>;

async function saveDatabase(context: StepContext, session: Session, folder: string, prefix: string, encoding: string): Promise<Relations> {
  const tables: Relations['tables'][number][] = [];
  const sequences: Relations['sequences'][number][] = [];
  for (const [oid, schema, relation, kind] of await session.rows(
    `SELECT c.oid, nspname, relname, relkind FROM ${UNLOGGED_RELATIONS} ORDER BY 1`,
  )) {
    const name = `${quoted(schema as string)}.${quoted(relation as string)}`;
    context.progress(`copying the unlogged ${name}`);
    if (kind === 'S') {
      const [value, isCalled] = (await session.rows(`SELECT last_value, is_called FROM ${name}`))[0] ?? [];
      sequences.push({ name, value: value as string, isCalled: isCalled === 't' });
      continue;
    }
    const file = `${UNLOGGED}/${prefix}-${oid}.copy`;
    await context.files.write(`${folder}/${file}`, (writer) =>
      session.copyOut(`COPY ${name} TO STDOUT (ENCODING ${literal(encoding)})`, { data: (row) => writer.write(row) }, context.signal),
    );
    tables.push({ name, file });
  }
  return { tables, sequences };
}

/** `databases` are oids, and `folder` is that of the save. Throws LC_RECOVERY if the user may not read a table. */
export async function saveUnlogged(
  context: StepContext,
  server: Server,
  databases: readonly string[],
  folder: string,
): Promise<readonly UnloggedData[]> {
  context.files.remove(`${folder}/${UNLOGGED}`);
  if (databases.length === 0) return [];
  await prepareReading(context, server);
  const saved: UnloggedData[] = [];
  for (const row of await server.use((session) => session.rows(DATABASES, [databases]))) {
    const [oid, database, encoding] = row as [string, string, string];
    try {
      const relations = await withSession(server.read(database), (session) => saveDatabase(context, session, folder, oid, encoding));
      saved.push({ database, encoding, ...relations });
    } catch (error) {
      if (!isRefusal(error)) throw error;
      throw refusal(
        `the unlogged tables of ${database} cannot be copied (${error.message}): correct that, or copy them yourself and add --have-copy`,
      );
    }
  }
  return saved;
}
