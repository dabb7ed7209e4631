import { afterAll, describe, expect, it } from 'vitest';
import { postgresDriver, redisDriver, runRandomWrites, withClient } from '../testing/contents.ts';
import { checkPostgresSchema, checkRedisTypes } from '../testing/contents-cases.ts';
import { createFolder } from '../testing.ts';

afterAll(createFolder());

const drivers = [postgresDriver('real'), postgresDriver('stand-in'), redisDriver('real'), redisDriver('stand-in')];

it.each(drivers)('$title agrees with full dumps after random writes', async (driver) => {
  const { actual, expected } = await runRandomWrites(driver, 30, 2);
  expect(actual).toEqual(expected);
});

describe('the stand-ins', () => {
  it('PGlite restores unusual tables and values exactly', () => withClient(postgresDriver('stand-in').options, checkPostgresSchema));
  it('Redis covers each type, TTLs and a flush', () => withClient(redisDriver('stand-in').options, checkRedisTypes));
});
