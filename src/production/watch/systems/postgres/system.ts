/** PostgreSQL as a system that can be watched. */
import { distinctServers, parsePostgresAddresses } from '../../../../clusters/adapters/index.ts';
import type { SystemDefinition } from '../watched-system.ts';
import { postgresCollector } from './look-at-postgres.ts';
import { StatusTable } from './status-table.ts';
import { postgresWords, walPosition } from './words.ts';

export const postgres: SystemDefinition = {
  name: 'postgres',
  title: 'PostgreSQL',
  schemes: ['postgres', 'postgresql'],
  process: { program: /^(postgres|postmaster)$/, usualPort: 5432 },
  recover: { scheme: 'postgres' },
  statusTable: (servers, timeoutMs) => new StatusTable(servers, timeoutMs),
  words: postgresWords,
  needsMajority: false,
  unit: 'bytes',
  position: walPosition,
  form: 'postgres://USER@HOST:PORT/DATABASE',
  asking(addresses, { environment, password = environment.PGPASSWORD, ...encryption }) {
    const servers = distinctServers(
      addresses.flatMap((address, i) => parsePostgresAddresses(address, i + 1, { ...environment, PGPASSWORD: password }, encryption)),
    );
    return {
      ...postgresCollector(servers),
      servers: servers.map(({ login, ...server }) => ({ ...server, ...login })),
    };
  },
};
