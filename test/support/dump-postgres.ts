/** Backups of a PostgreSQL test server by a role that is no superuser. */
import { spawn } from 'node:child_process';
import { ended } from '../../src/cli/testing.ts';
import { postgresTool } from '../../tools/drills/recover/postgres-scenes.ts';

export const runAsRole = ({ port }: { port: number }, role: string, tool: string, ...args: readonly string[]) =>
  ended(spawn(postgresTool(tool), ['-h', '127.0.0.1', '-p', `${port}`, '-U', 'postgres', '--role', role, ...args]));
