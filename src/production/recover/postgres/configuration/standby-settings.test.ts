import { expect, it } from 'vitest';
import type { Profile, Setting } from './profile.ts';
import { overrideObstacles, standbyOverrides, unsafeToInherit } from './standby-settings.ts';

function profile(values: Record<string, string>, more: Partial<Setting> = {}, configFile = '/data/postgresql.conf'): Profile {
  const base = { fileValue: null, origin: 'default', context: 'postmaster', isText: true } as const;
  const settings: Setting[] = [
    { ...base, name: 'data_directory', value: '/data' },
    { ...base, name: 'config_file', value: configFile },
    ...Object.entries(values).map(([name, value]): Setting => ({ ...base, origin: 'data', name, value, ...more })),
  ];
  return { node: 'a:1', settings: new Map(settings.map((setting) => [setting.name, setting])), tablespaces: {} };
}

const winner = profile({ max_connections: '200', max_wal_senders: '5', port: '2', 'extension.path': '/b', cluster_name: 'b' });

it('a standby changes only the limits that are too low, and what would keep it from following', () => {
  const own = profile({ max_connections: '100', max_wal_senders: '9', port: '1', hot_standby: 'off', recovery_target_name: 'x' });
  expect(standbyOverrides(own, winner)).toEqual({ max_connections: '200', hot_standby: 'on', recovery_target_name: '' });
  expect(overrideObstacles(own, winner)).toEqual([]);
});

it('a value that waits for a restart counts', () => {
  expect(standbyOverrides(profile({ max_connections: '200' }, { fileValue: '50' }), winner)).toEqual({ max_connections: '200' });
});

it('a recovery target on the command line is an obstacle', () => {
  const own = profile({ recovery_target_name: 'x' }, { origin: 'command line' });
  expect(overrideObstacles(own, winner)).toEqual([expect.stringContaining('recovery_target_name on its command line')]);
});

it("a start with the winner's files is in doubt for any differing start setting that the resync replaces", () => {
  const values = { max_connections: '300', port: '1', 'extension.path': '/a', cluster_name: 'a' };
  const debian = profile(values, { origin: 'outside' }, '/etc/postgresql.conf');
  expect(unsafeToInherit(profile(values), winner)).toEqual(['port', 'extension.path']);
  expect(unsafeToInherit(profile(values, { origin: 'command line' }), winner)).toEqual([]);
  expect(unsafeToInherit(winner, winner)).toEqual([]);
  expect(unsafeToInherit(debian, winner)).toEqual([]);
  expect(unsafeToInherit(debian, profile({ port: '2' }, { origin: 'altered' }))).toEqual(['port']);
  const targeted = profile({ recovery_target_name: 'x' }, { origin: 'outside' }, '/etc/postgresql.conf');
  expect(unsafeToInherit(targeted, winner)).toEqual(['recovery_target_name']);
  expect(unsafeToInherit(winner, debian)).toEqual(['config_file']);
});
