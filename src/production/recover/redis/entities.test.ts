import { expect, it } from 'vitest';
import { describeMigration, findEntities, findEntitiesOfWrite } from './entities.ts';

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

it('the version of the data marks a migration, and the version of a record does not', () => {
  for (const names of [['migrations'], ['shop:schema:version'], ['shop:version'], ['meta', 'version'], ['meta', 'dbVersion']])
    expect(describeMigration(names), names.join()).toContain('a migration');
  for (const names of [['account:7:version'], ['account:ann', 'version']]) expect(describeMigration(names), names.join()).toBeNull();
});
