/** Where `lightcone watch` keeps its open alerts across a restart. */
import { createHash } from 'node:crypto';
import { homedir } from 'node:os';
import { isAbsolute, join, resolve } from 'node:path';
import { LightconeError } from '../../base/core/index.ts';
import { attempt } from '../../base/node/attempt.ts';
import { type Alert, type AlertingOptions, readAlerts, type WatchConfiguration, writeAlerts } from '../../production/watch/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import type { Io, Option } from '../shell/verb.ts';

export const alertStateOption: Option = {
  name: 'alert-state',
  kind: 'text',
  value: 'FILE',
  summary:
    'where open alerts are kept, so that they are resolved after a restart; default: in the recording, or in ~/.local/state/lightcone',
  excludes: ['once'],
};

/** The same command gets the same file. Passwords do not count, because they change. */
function defaultPath(args: Arguments, { STATE_DIRECTORY, XDG_STATE_HOME, HOME }: Io['environment']): string {
  const config = args.text('config');
  const servers = args.positionals.map((address) => address.replace(/\/\/.*@/s, '//').replace(/\?.*/s, '')).sort();
  const identity = JSON.stringify([config === undefined ? servers : resolve(config), args.texts('alert').toSorted()]);
  // systemd may name several folders.
  const chosen = [STATE_DIRECTORY?.split(':')[0], XDG_STATE_HOME].find((folder) => folder !== undefined && isAbsolute(folder));
  const name = `alerts-${createHash('sha256').update(identity).digest('hex').slice(0, 16)}.json`;
  return join(chosen ?? join(HOME || homeFolder(), '.local', 'state'), 'lightcone', name);
}

/** A container may run as a user that has no entry in the system's list. The working directory then stands in. */
function homeFolder(): string {
  return attempt(homedir) ?? resolve();
}

/** A file that the user named must be usable. Trouble with the default one does not keep the watch from starting. */
function earlierAlerts(path: string, isNamed: boolean, io: Io): readonly Alert[] {
  try {
    return readAlerts(path);
  } catch (error) {
    if (isNamed || !(error instanceof LightconeError)) throw error;
    io.err(`${error.message}. Alerts that ended before this start are not resolved.`);
    return [];
  }
}

/** Nothing is kept if alerts only go to standard output, unless a file is named. Throws LC_FILE. */
export function alertState(
  args: Arguments,
  { alerts, clusters, recording }: WatchConfiguration,
  io: Io,
): Pick<AlertingOptions, 'resumed' | 'save'> {
  const named = args.text('alert-state');
  if (named === undefined && (alerts?.receivers.length ?? 0) + args.texts('alert').length === 0) return {};
  const folder = args.text('record') ?? recording?.folder;
  const path = named ?? (folder === undefined ? defaultPath(args, io.environment) : join(folder, 'alerts.json'));
  // No observation will end the alert of a cluster that is no longer watched.
  const resumed = earlierAlerts(path, named !== undefined, io).map((alert) =>
    clusters.some(({ name }) => name === alert.cluster) ? alert : { ...alert, endsMs: alert.endsMs ?? Date.now() },
  );
  const save = (open: readonly Alert[]): void => {
    try {
      writeAlerts(path, open);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      throw new LightconeError('LC_FILE', `${path} cannot be written (${code}); name another file with --alert-state`, { path }, error);
    }
  };
  return { resumed, save };
}
