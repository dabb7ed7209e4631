import { expect, it } from 'vitest';
import { describeMigration, findEntities, findEntitiesOfWrite, patternOf } from './entities.ts';

it.each([
  ['7', ['account:7', 'account:007:v2', 'account:7:2', 'account-7-v2', 'events:{7}:2', 'v2:account:7', 'account7']],
  ['ann', ['account:ann', 'account:Ann:v2', 'account/ann/v2', 'ann:v2', 'account:ann:closed', '{ann}:state']],
  ['2 ann', ['account:ann:2']],
  ['0c1d42ab00424e42', ['shop:account:0c1d42ab00424e42:3']],
  ['', ['motto']],
])('the entity %j is found in the keys %j', (entities, keys) => {
  for (const key of keys) expect(findEntities(key).join(' '), key).toBe(entities);
});

it('a name is found behind a prefix, and as the member of a collection', () => {
  for (const names of [['bank:account:ann'], ['blocked', 'ann']]) expect(findEntitiesOfWrite(names)).toContain('ann');
});

it('only a key that is named exactly like a log of migrations holds the other writes back', () => {
  for (const key of ['migrations', 'shop:schema:version', 'schema_migrations:7'])
    expect(describeMigration('loser', key)).toContain('--except');
  for (const key of ['cache:page:/blog/immigration-rules', 'cache:page:migrations', 'account:7:version', 'backfill:7'])
    expect(describeMigration('loser', key), key).toBeNull();
});

it.each([
  ['user:*:cart', ['user:7:cart', 'user:0c1d42ab-0042:cart']],
  ['lock:*', ['lock:billing', 'lock:7', 'lock:7:8']],
  ['cache:page:*', ['cache:page:/blog/rules', 'cache:page:a:b:c']],
  ['order*', ['order42']],
  ['session.*', ['session.a81f0']],
  ['motto', ['motto']],
  ['*', ['0c1d42ab', '', 'é']],
])('the dry run lists keys under the pattern %s', (pattern, keys) => {
  for (const key of keys) expect(patternOf(Buffer.from(key)), key).toBe(pattern);
});
