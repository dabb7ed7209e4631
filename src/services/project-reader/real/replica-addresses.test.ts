import { expect, it } from 'vitest';
import { describeReplicas } from './replica-addresses.ts';

const linesFor = (name: string, value: string) =>
  describeReplicas({ DATABASE_URL: 'postgres://localhost/app', [name]: value }, { addresses: [], loaded: {}, literals: [] }, [
    'postgres',
    'mongodb',
  ]);

it.each([
  ['DATABASE_REPLICA_URL', 'postgres://app:secret@localhost/app'],
  ['REPORTS_URL', 'postgres://app:secret@db2.example.test/app'],
  ['POSTGRES_READ_HOST', 'db2'],
  ['MONGO_URL', 'mongodb://localhost/app?readPreference=secondaryPreferred'],
])('%s=%s is named as a replica, without its value', (name, value) => {
  expect(linesFor(name, value)).toEqual([expect.stringContaining(`${name} led to the primary`)]);
  expect(linesFor(name, value).join()).not.toContain(value);
});

it.each([
  ['TEST_DATABASE_URL', 'postgres://other.example.test/app'],
  ['THREADS_URL', 'postgres://127.0.0.1/threads'],
  ['MONGO_URL', 'mongodb://localhost/app?replicaSet=rs0'],
])('%s=%s is no replica', (name, value) => {
  expect(linesFor(name, value)).toEqual([]);
});
