import { expect, it } from 'vitest';
import { canFollowRelease } from './compatibility.ts';

function infoOf(release: string) {
  const [product = '', version = ''] = release.split(' ');
  return product === 'valkey' ? { redis_version: '7.2.4', valkey_version: version } : { server_name: product, redis_version: version };
}

it.each([
  ['redis 8.8.0', 'redis 8.8.3', true],
  ['redis 8.10.0', 'redis 8.8.0', true],
  ['redis 7.4.7', 'redis 8.8.0', false],
  ['redis 12.0.0', 'redis 12.2.0', false],
  ['valkey 9.1.0', 'redis 7.2.4', true],
  ['valkey 9.1.0', 'redis 7.4.0', false],
  ['redis 10.0.0', 'valkey 9.1.0', false],
  ['valkey 8.1.0', 'valkey 9.0.0', false],
  ['other 9.0.0', 'redis 7.0.0', false],
  ['redis 8.8.0', 'redis unstable', false],
])('a replica on %s may follow a primary on %s: %s', (replica, primary, expected) => {
  expect(canFollowRelease(infoOf(replica), infoOf(primary))).toBe(expected);
});
