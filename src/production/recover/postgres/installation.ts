/** How a server is installed on its host, and so how it is started again. */
import { shellWord } from '../../../verdicts/report/index.ts';
import { onHost } from '../on-host.ts';
import type { StepContext } from '../step.ts';
import { mayBeSecret, profileOf, settingOf } from './configuration/profile.ts';
import { IS_SUPERUSER, type Server } from './server.ts';

/** What the printed commands need, read while the server runs. A user without `pg_monitor` sees no paths. */
export interface Installation {
  readonly folder: string;
  readonly options: string;
  readonly canRewind: boolean;
  /** The folder of the server's programs, which Debian and Red Hat keep off the `PATH`. */
  readonly programs?: string | null;
  /** After a crash, `pg_rewind` starts the server. From version 15, it can be told of a configuration outside the data folder. */
  readonly rewindOptions?: readonly string[];
}

/** A service manager may have given these in ways that `pg_settings` does not show as the command line. */
const ALWAYS_PRINTED = ['port', 'listen_addresses', 'config_file', 'hba_file', 'ident_file', 'unix_socket_directories'];

export const PROGRAMS = "SELECT setting FROM pg_config WHERE name = 'BINDIR'";
/** Only a superuser may read `pg_config`. */
const DEBIAN_PROGRAMS = `SELECT '/usr/lib/postgresql/' || current_setting('server_version_num')::int / 10000 || '/bin'
  WHERE current_setting('server_version') ~ 'Debian|Ubuntu'`;

export const programOf = ({ programs }: Installation, name: string): string => (programs == null ? name : `${programs}/${name}`);

export async function installationOf(server: Server): Promise<Installation> {
  const profile = await profileOf(server);
  const isOn = (name: string): boolean => settingOf(profile, name) === 'on';
  const options = [...profile.settings.values()]
    .filter((setting) => ALWAYS_PRINTED.includes(setting.name) || (setting.origin === 'command line' && !mayBeSecret(setting)))
    .map(({ name, value }) => `-c ${shellWord(`${name}=${value}`)}`);
  return {
    folder: settingOf(profile, 'data_directory') || 'DATA_FOLDER',
    options: options.join(' '),
    canRewind: (isOn('wal_log_hints') || isOn('data_checksums')) && isOn('full_page_writes'),
    rewindOptions: Number(settingOf(profile, 'server_version_num')) < 150_000 ? [] : [`--config-file=${settingOf(profile, 'config_file')}`],
    programs: await server.use(async (session) => session.value((await session.holds(IS_SUPERUSER)) ? PROGRAMS : DEBIAN_PROGRAMS)),
  };
}

const controlCommand = (installation: Installation, action: string, ...options: readonly string[]): readonly string[] =>
  [programOf(installation, 'pg_ctl'), action, '-D', installation.folder].concat(options);

export const stopCommand = (installation: Installation): readonly string[] => controlCommand(installation, 'stop', '-m', 'fast');

export const installationKey = (node: string): string => `installation of ${node}`;

export const startCommand = (installation: Installation, logFolder = installation.folder): readonly string[] =>
  controlCommand(installation, 'start', '-l', `${logFolder}/start.log`, '-o', installation.options);

/** Starts a server that the recovery has stopped, and waits until it answers. */
export async function startAgain(context: StepContext, server: Server): Promise<void> {
  const installation = context.recall<Installation>(installationKey(server.node));
  const answers = (): Promise<true | string> => server.use(async () => true as const);
  if (installation !== undefined) await onHost(context, server.node, 'start', [startCommand(installation)], answers);
}
