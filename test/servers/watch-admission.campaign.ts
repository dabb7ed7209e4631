/** Which rules of `pg_hba.conf` admit nobody. The server shows the file as it is on disk, so no rule has to be loaded. */
import { writeFileSync } from 'node:fs';
import { expect, it } from 'vitest';
import { withPostgres } from '../../src/clusters/adapters/index.ts';
import { readAdmission } from '../../src/production/watch/testing.ts';
import { missingPrograms, PostgresServer } from '../../tools/drills/table/postgres-servers.ts';
import { stageOfTest } from '../support/split-postgres.ts';

const cases = [
  ['host replication all all trust', 'nobody'],
  ['local all all peer; host all all all reject', 'nobody'],
  ['host all all 127.0.0.1/32 reject; host all all 127.0.0.1/32 trust; host all all ::1/128 trust', 'nobody'],
  ['host all all 0.0.0.0/0 reject; host shop app 10.0.0.0/8 md5; host all all all md5', 'nobody'],
  ['host all absent all trust; host all staff all trust', 'nobody'],
  ['host all +staff all reject; host all app all trust', 'nobody'],
  ['hostssl all all all trust', 'nobody'],
  ['host all postgres all reject; host all all all trust', 'somebody'],
  ['host postgres all all reject; host all all all trust', 'somebody'],
  ['host all all 10.1.0.0/16 reject; host all all 10.0.0.0/8 trust', 'somebody'],
  ['host shop +staff .example.com md5; host all all all reject', 'somebody'],
  ['host all all all reject; an invalid line', 'somebody'],
] as const;

it.skipIf(missingPrograms().length > 0)(
  'the first matching rule decides who is admitted (needs PostgreSQL)',
  { timeout: 120_000 },
  async () => {
    const server = await PostgresServer.primary(stageOfTest());
    await server.sql('CREATE ROLE staff; CREATE ROLE app LOGIN IN ROLE staff');
    for (const [rules, value] of cases) {
      writeFileSync(`${server.data}/pg_hba.conf`, rules.replaceAll('; ', '\n'));
      const result = await withPostgres(
        { host: '127.0.0.1', port: server.port },
        { user: 'postgres', database: 'postgres' },
        30_000,
        readAdmission,
      );
      expect.soft(result, rules).toEqual({ value });
    }
  },
);
