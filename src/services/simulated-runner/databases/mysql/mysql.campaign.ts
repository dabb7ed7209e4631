import mysql from 'mysql2/promise';
import { afterAll, expect, it } from 'vitest';
import { threadedServers } from '../../../../../test/support/threaded-servers.ts';
import { withServer } from '../../testing/real-servers.ts';
import { createFolder } from '../../testing.ts';

afterAll(createFolder());

it.skipIf(threadedServers[0].lacks !== null)('the real MariaDB commits the inserts of 300 connections at once', async () => {
  const login = () => mysql.createConnection('mysql://root@mysql/test');
  const insertAll = async (): Promise<unknown> => {
    const first = await login();
    await first.query('create table t (n int)');
    const clients = await Promise.all(Array.from({ length: 300 }, login));
    await Promise.all(clients.map((client) => client.query('insert t values (1)')));
    return (await first.query('select count(*) n from t'))[0];
  };
  expect(await withServer('mysql', insertAll, { servers: { mysql: { settings: { max_connections: 400 } } } })).toEqual([{ n: 300 }]);
});
