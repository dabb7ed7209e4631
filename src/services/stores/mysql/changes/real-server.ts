/**
 * What differs on a server outside the simulator. It may be MySQL itself, and other people may use it at the same time. The store then
 * watches only the databases with Lightcone's prefix, and changes no global setting.
 */
import type { Duplex } from 'node:stream';
import { LightconeError } from '../../../../base/core/index.ts';
import type { OwnSession, Rows } from './own-session.ts';

export interface RealMysql {
  readonly isMariadb: boolean;
  /** Such as 80403 for 8.4.3. */
  readonly version: number;
  /** The account of the services. */
  readonly user: string;
  /** On a server that other people use, the start of the names of Lightcone's databases. */
  readonly prefix: string | null;
  /** Present if the server has a temporary replica. See `openMirror`. */
  readonly mirror?: OwnSession | undefined;
  /** The name by which the services know a database. */
  clientNameOf(database: string): string;
  /** Opens a paused connection of the administrator, on which the server waits for a command. */
  openSession(): Promise<Duplex>;
}

/** Reads the position in the binary log of the last commit that this session sees. Only MariaDB has this status. */
export const READ_POSITION = "SHOW STATUS LIKE 'binlog_snapshot_%'";

const COMMIT_POLL_MS = 1;
const logStatusQuery = ({ isMariadb, version }: RealMysql): string =>
  isMariadb || version < 8_02_00 ? 'SHOW MASTER STATUS' : 'SHOW BINARY LOG STATUS';

/** `processes` is the result of SHOW PROCESSLIST. */
export const sessionsOfServices = (processes: Rows, { user }: RealMysql): Rows => processes.filter((row) => row[1] === user);

/** Returns the same rows as READ_POSITION. What the services have written before that position is visible. */
export async function readPosition(session: OwnSession, server: RealMysql): Promise<Rows> {
  if (server.isMariadb) return (await session([READ_POSITION]))[0] ?? [];
  const committing = (processes: Rows): string[] =>
    sessionsOfServices(processes, server).flatMap(([id = '', , , , , , state]) => (state === 'waiting for handler commit' ? [id] : []));
  const [[[file = '', offset = ''] = []] = [], processes = []] = await session([logStatusQuery(server), 'SHOW PROCESSLIST']);
  // MySQL writes a transaction to the log before InnoDB commits it.
  for (let ids = committing(processes); ids.length > 0; ) {
    await new Promise((resolve) => setTimeout(resolve, COMMIT_POLL_MS));
    const current = committing((await session(['SHOW PROCESSLIST']))[0] ?? []);
    ids = ids.filter((id) => current.includes(id));
  }
  return [
    ['Binlog_snapshot_file', file],
    ['Binlog_snapshot_position', offset],
  ];
}

/** A variable that the server lacks is no obstacle. */
const NEEDED_SETTINGS = [
  // Without the second flag, the log keeps ordinary users from creating triggers and functions.
  { name: 'log_bin', value: 'ON', flag: '--log-bin --log-bin-trust-function-creators' },
  { name: 'binlog_format', value: 'ROW', flag: '--binlog-format=ROW' },
  { name: 'binlog_row_image', value: 'FULL', flag: '--binlog-row-image=FULL' },
  { name: 'binlog_row_value_options', value: '', flag: '--binlog-row-value-options=' },
  { name: 'log_bin_compress', value: 'OFF', flag: '--log-bin-compress=OFF' },
  { name: 'binlog_transaction_compression', value: 'OFF', flag: '--binlog-transaction-compression=OFF' },
];

/** Throws LC_ENVIRONMENT if the changes cannot be read from the binary log, or if putting them back could harm a replica. */
export async function checkServer(session: OwnSession, server: RealMysql): Promise<void> {
  const refuse = (reason: string): LightconeError =>
    new LightconeError('LC_ENVIRONMENT', `the ${server.isMariadb ? 'MariaDB' : 'MySQL'} server of --database ${reason}`);
  const names = [...NEEDED_SETTINGS.map(({ name }) => name), 'wsrep_on', 'group_replication_group_name'];
  const [variables = []] = await session([`SHOW GLOBAL VARIABLES WHERE variable_name IN (${names.map((name) => `'${name}'`).join()})`]);
  const settings: { readonly [name: string]: string | undefined } = Object.fromEntries(variables);
  const flags = NEEDED_SETTINGS.filter(({ name, value }) => (settings[name] ?? value) !== value).map(({ flag }) => flag);
  if (flags.length > 0)
    throw refuse(
      `does not write the binary log from which Lightcone reads the changed rows: start it with \`${flags.join(' ')}\` (for a container, after the name of the image, or as its \`command\` in the compose file)`,
    );
  const listReplicas = server.isMariadb || server.version < 8_00_22 ? 'SHOW SLAVE HOSTS' : 'SHOW REPLICAS';
  const [[[, , onlyLogged = ''] = []] = [], replicas = []] = await session([logStatusQuery(server), listReplicas]);
  if (onlyLogged !== '') throw refuse("leaves Lightcone's database out of its binary log: start it without `--binlog-do-db`");
  if (replicas.length > 0 || settings.wsrep_on === 'ON' || settings.group_replication_group_name)
    throw refuse('has replicas, which would miss the rows that Lightcone puts back between experiments: name a server without replicas');
}
