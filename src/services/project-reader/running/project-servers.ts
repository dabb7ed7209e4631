/** Finds the servers that were started in the working directory, so that `record` can suggest `--from PORT`. */
import { kindAtPort } from '../../stores/index.ts';
import { ancestryOf, type ListedProcess, readLink, readProcessTable } from './process-table.ts';
import { DATABASE_SERVER } from './running-service.ts';

/** Editors, debuggers and build daemons listen on this port or higher. */
const FIRST_EPHEMERAL_PORT = 32_768;

/** Returns the lowest port of each server. If some servers are connected to a database, the others are left out as front ends. */
export function findProjectPorts(): readonly number[] {
  const table = readProcessTable();
  const databasePorts = table.processes.flatMap(({ name, ports }) => (DATABASE_SERVER.test(name) ? ports : []));
  const isDatabasePort = (port: number): boolean => databasePorts.includes(port) || kindAtPort(port) !== undefined;
  const ownAncestors = ancestryOf(table, process.pid);
  const isInProject = ({ pid }: ListedProcess): boolean => `${readLink(pid, 'cwd')}/`.startsWith(`${process.cwd()}/`);
  const listeners = table.processes.filter(
    (each) => each.ports.length > 0 && !each.ports.some(isDatabasePort) && !ownAncestors.includes(each) && isInProject(each),
  );
  const backends = listeners.filter(({ peerPorts }) => peerPorts.some(isDatabasePort));
  const servers = listeners.filter(({ ports }) => ports.some((port) => port < FIRST_EPHEMERAL_PORT));
  return [...new Set((backends.length > 0 ? backends : servers).map(({ ports }) => Math.min(...ports)))].sort((a, b) => a - b);
}
