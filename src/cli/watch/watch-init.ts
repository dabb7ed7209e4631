/** `lightcone watch init [FILE]` writes a configuration with the servers that run on this machine. It contacts nobody. */
import { type LocalServer, localServers } from '../../production/watch/index.ts';
import { PROGRAM } from '../shell/help.ts';
import { refuseExisting, writeOutput } from '../shell/output-file.ts';
import type { Io } from '../shell/verb.ts';

const example: LocalServer = { system: 'postgres', address: 'postgres://watcher@10.0.0.1:5432' };

function clusterText(name: string, servers: readonly LocalServer[]): readonly string[] {
  return [`  ${name}:`, '    servers:', ...servers.map(({ address }) => `      - ${address}`)];
}

function configurationText(found: readonly LocalServer[]): string {
  const servers = found.length === 0 ? [example] : found;
  const systems = [...new Set(servers.map(({ system }) => system))];
  return [
    '# What `lightcone watch --config` watches. Every field: docs/reference/watch.md',
    'watch: 1',
    '',
    '# The interval between observations, and how long a server may take to answer.',
    'everyMs: 1000',
    'timeoutMs: 800',
    '',
    '# Name every server of a cluster: a second leader that is not asked is not found. Nothing else is ever contacted.',
    'clusters:',
    ...systems.flatMap((system) =>
      clusterText(
        system,
        servers.filter((server) => server.system === system),
      ),
    ),
    '    # Never write a password here. Name its file, or the variable that holds it:',
    '    # passwordFile: password.txt',
    '    # passwordVariable: WATCHER_PASSWORD',
    '    # Encrypt every connection. The last two files are for servers that want a client certificate.',
    '    # tls: { caFile: ca.pem, certificateFile: watcher.pem, keyFile: watcher.key }',
    '',
    '# Metrics, health and pages about alerts, for this machine only.',
    'http:',
    '  port: 9100',
    '',
    '# Keep what was seen, to look into an incident afterwards: `lightcone watch export`.',
    '# recording:',
    '#   folder: seen',
    '',
    '# Where alerts go, besides standard output. Keep a secret address in a file or a variable.',
    '# alerts:',
    '#   to:',
    '#     alertmanager: { url: "http://10.0.0.9:9093" }',
    '#     slack: { urlVariable: SLACK_URL }',
    '#   silences:',
    '#     - { node: "10.0.0.3:5432", until: "2027-01-31T12:00:00Z" }',
    '',
  ].join('\n');
}

/** `proc`: the kernel's tables. */
export function initWatch(file: string, io: Io, proc?: string): void {
  refuseExisting(file);
  const found = localServers(proc);
  writeOutput(file, configurationText(found));
  for (const { system, address } of found) io.out(`found ${system}: ${address}`);
  if (found.length === 0) io.out('No server was found on this machine: write the addresses of yours into the file.');
  io.out(`wrote ${file}`);
  io.out(`Next: ${PROGRAM} watch --once --config ${file}`);
}
