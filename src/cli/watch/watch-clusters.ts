/** What `lightcone watch` is to watch: servers on the command line, or the clusters of a configuration. */
import { dirname, resolve } from 'node:path';
import { type DocumentKind, readDocument, textOf } from '../../base/node/yaml-document.ts';
import { EVERY_MS, parseWatch, TIMEOUT_MS, type WatchConfiguration, watchedSystem, withLiveRules } from '../../production/watch/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { parseTime } from '../shell/duration.ts';
import { fileText } from '../shell/file-text.ts';
import { tlsSettings } from '../shell/tls-options.ts';
import type { Io } from '../shell/verb.ts';

const watchDocument: DocumentKind = { code: 'LC_WATCH', name: 'configuration' };

/** Throws LC_WATCH and LC_FILE. */
export async function configurationIn(path: string, environment: Io['environment']): Promise<WatchConfiguration> {
  const secrets = { environment, textOf: (file: string) => fileText(resolve(dirname(path), file)) };
  const text = await textOf(path, watchDocument);
  const parse = (value: unknown, source: string): WatchConfiguration => withLiveRules(parseWatch(value, source, secrets), source);
  const configuration = readDocument(text, path, watchDocument, parse);
  const { recording } = configuration;
  return recording === undefined
    ? configuration
    : { ...configuration, recording: { ...recording, folder: resolve(dirname(path), recording.folder) } };
}

/** Throws LC_USAGE, LC_WATCH and LC_FILE. */
export async function clustersOf(args: Arguments, { environment }: Io): Promise<WatchConfiguration> {
  const { positionals } = args;
  const path = args.text('config');
  const given = args.text('timeout');
  const timeoutMs = given === undefined ? undefined : parseTime('timeout', given);
  if (path !== undefined) {
    if (positionals.length > 0) throw usageError('--config names the servers: leave out those of the command line');
    const configuration = await configurationIn(path, environment);
    return { ...configuration, timeoutMs: timeoutMs ?? configuration.timeoutMs };
  }
  if (positionals.length === 0) throw usageError('watch needs a SERVER, or --config FILE');
  const system = watchedSystem(positionals);
  const { servers: _, ...asking } = system.asking(positionals, { environment, tls: tlsSettings(args), textOf: fileText });
  const cluster = { name: system.name, system, ...asking, canary: null };
  return { everyMs: EVERY_MS, timeoutMs: timeoutMs ?? TIMEOUT_MS, clusters: [cluster] };
}
