/** How a server is installed on its host, and so how it is started again. */
import { onHost } from '../on-host.ts';
import type { StepContext } from '../step.ts';
import type { Server } from './server.ts';

/** What the printed commands need, read while the server runs. A user without `pg_monitor` sees no paths. */
export interface Installation {
  readonly folder: string;
  readonly options: string;
  readonly canRewind: boolean;
}

const setting = (name: string): string => `(SELECT setting FROM pg_settings WHERE name = '${name}')`;

/** The winner's files replace this server's, so what makes it itself goes on the command line. */
const INSTALLATION = `SELECT coalesce(${setting('data_directory')}, 'DATA_FOLDER') AS folder,
  (SELECT string_agg(format('-c %s=''%s''', name, replace(setting, '''', '''\\''''')), ' ' ORDER BY name) FROM pg_settings
    WHERE name IN ('port', 'listen_addresses', 'config_file', 'hba_file', 'ident_file', 'unix_socket_directories')) AS options,
  (${setting('wal_log_hints')} = 'on' OR ${setting('data_checksums')} = 'on') AND ${setting('full_page_writes')} = 'on' AS "canRewind"`;

export const installationOf = async (server: Server): Promise<Installation> =>
  (await server.use((session) => session.objects<Installation>(INSTALLATION)))[0] as Installation;

export const installationKey = (node: string): string => `installation of ${node}`;

export const startCommand = ({ folder, options }: Installation): readonly string[] => [
  'pg_ctl',
  'start',
  '-D',
  folder,
  '-l',
  `${folder}/start.log`,
  '-o',
  options,
];

/** Starts a server that the recovery has stopped, and waits until it answers. */
export async function startAgain(context: StepContext, server: Server): Promise<void> {
  const installation = context.recall<Installation>(installationKey(server.node));
  const answers = (): Promise<true | string> => server.use(async () => true as const);
  if (installation !== undefined) await onHost(context, server.node, 'start', [startCommand(installation)], answers);
}
