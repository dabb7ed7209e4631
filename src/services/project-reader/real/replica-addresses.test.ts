import { describe, expect, it } from 'vitest';
import type { Variables } from '../../definition/index.ts';
import { parseConfiguration } from '../../server-addresses/index.ts';
import type { DatabaseName } from '../../stores/index.ts';
import { planReplica, type ReplicaSources } from './replica-addresses.ts';

const PRIMARY = { DATABASE_URL: 'postgres://app@localhost/app' };

function planOf(variables: Variables, more: Partial<ReplicaSources> = {}, kind: DatabaseName = 'postgres', serverUrl?: string) {
  return planReplica({ kind, serverUrl }, { databases: ['postgres', 'mongodb'], variables, literals: [], isFenced: true, ...more });
}

describe('an address in a variable', () => {
  it.each([
    ['DATABASE_REPLICA_URL', 'postgres://app:secret@localhost/app'],
    ['DATABASE_READ_URL', 'postgres://app@localhost/app'],
    ['DATABASE_URL_RO', 'postgres://reader@db2/app'],
    ['REPORTS_URL', 'postgres://app@db-replica.example.test/app'],
    ['POSTGRES_READ_HOST', 'db2'],
    ['DB_HOST_SLAVE', 'localhost'],
    ['DB_HOST_REPLICA_1', 'db2'],
  ])('%s=%s leads to a replica', (name, value) => {
    expect(planOf({ ...PRIMARY, [name]: value })).toEqual({ routes: { count: 1, variables: [name], hosts: [], ports: [] }, notTested: [] });
  });

  it.each([
    ['REPORTS_URL', 'postgres://app:secret@db2.example.test/app'],
    ['SECONDARY_DATABASE_URL', 'postgres://app@db2/app'],
    ['REPLICATION_DATABASE_URL', 'postgres://app@localhost/app'],
    ['READ_MODEL_DATABASE_URL', 'postgres://app@db2/app'],
    ['READER_DATABASE_URL', 'postgres://app@db2/feeds'],
    ['DATABASE_READONLY_URL', 'postgres://analyst@localhost/app'],
    ['REPLICACHE_DATABASE_URL', 'postgres://app@localhost/app'],
    ['READER_DB_HOST', 'localhost'],
    ['PROD_REPLICA_URL', 'postgres://app@db2/app'],
  ])('%s=%s stays on the primary, and is listed without its value', (name, value) => {
    const { routes, notTested } = planOf({ ...PRIMARY, [name]: value });
    expect([routes, notTested]).toEqual([undefined, [expect.stringContaining(`${name} led to the primary`)]]);
    expect(notTested.join()).not.toContain(value);
  });

  it.each([
    ['TEST_DATABASE_URL', 'postgres://other.example.test/app'],
    ['THREADS_URL', 'postgres://127.0.0.1/threads'],
  ])('%s=%s is not a replica', (name, value) => {
    expect(planOf({ ...PRIMARY, [name]: value })).toEqual({ routes: undefined, notTested: [] });
  });

  it('the only database address stays on the primary, even if its name suggests a replica', () => {
    expect(planOf({ READER_DB_HOST: 'localhost' }).routes).toBeUndefined();
    expect(planOf({ DATABASE_URL: 'postgres://replica-shop-db/app' }).routes).toBeUndefined();
  });

  it('without the fence, a host needs a port variable of its own', () => {
    expect(planOf({ DB_REPLICA_HOST: 'db2' }, { isFenced: false }).routes).toBeUndefined();
    expect(planOf({ DB_REPLICA_HOST: 'db2', DB_REPLICA_PORT: '5432' }, { isFenced: false }).routes).toBeDefined();
  });

  it('a port variable without a host keeps its value, and its port leads to the replica', () => {
    expect(planOf({ DB_HOST: 'db', DB_REPLICA_PORT: '5433' }).routes).toEqual({ count: 1, variables: [], hosts: [], ports: [5433] });
  });

  it('the server of --database and MongoDB get no replica', () => {
    const listed = { routes: undefined, notTested: [expect.stringContaining('led to the primary')] };
    expect(planOf({ DATABASE_REPLICA_URL: 'postgres://db2/app' }, {}, 'postgres', 'postgres://own/app')).toEqual(listed);
    expect(planOf({ MONGO_URL: 'mongodb://localhost/app?readPreference=secondaryPreferred' }, {}, 'mongodb')).toEqual(listed);
    expect(planOf({ MONGO_URL: 'mongodb://localhost/app?replicaSet=rs0' }, {}, 'mongodb').notTested).toEqual([]);
  });

  it('a count of 0 in `replicas` turns the replica off', () => {
    const plan = planOf({ DATABASE_REPLICA_URL: 'postgres://db2/app' }, { replicas: { postgres: 0 }, clusters: [] });
    expect(plan).toEqual({ routes: undefined, notTested: [] });
  });
});

describe('an address in a settings file', () => {
  const planWith = (host: string, port: number, isFenced = true) => {
    const text = `development:\n  primary:\n    host: db\n    port: 5432\n  primary_replica:\n    host: ${host}\n    port: ${port}\n`;
    return planOf({}, { literals: parseConfiguration(text, 'config/database.yml').addresses, isFenced });
  };

  it('leads to a replica by a host or a port of its own', () => {
    expect(planWith('db2', 5432)).toEqual({ routes: { count: 1, variables: [], hosts: ['db2'], ports: [] }, notTested: [] });
    expect(planWith('db', 5433)).toEqual({ routes: { count: 1, variables: [], hosts: [], ports: [5433] }, notTested: [] });
  });

  it("is listed as not tested if it equals the primary's address, or without the fence", () => {
    const listed = { routes: undefined, notTested: [expect.stringContaining('config/database.yml led to the primary')] };
    expect([planWith('db', 5432), planWith('db2', 5432, false)]).toEqual([listed, listed]);
  });
});
