import { expect, it } from 'vitest';
import { leavesPrimary } from './obstacles.ts';

it.for([
  ['ssh db1 pg_rewind -D /data --source-server host=db2', true],
  ['/usr/bin/pg_basebackup -P -D /data', true],
  ['pg_basebackup -PR -D /data', false],
  ['pg_rewind -D /data --write-recovery-conf', false],
  ['pg_rewind -D /data && touch /data/standby.signal', false],
  ['/usr/local/bin/pg_rewind.sh db2', false],
] as const)('%s leaves a primary: %s', ([command, expected]) => {
  expect(leavesPrimary(command.split(' '))).toBe(expected);
});
