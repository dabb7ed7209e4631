import { expect, it } from 'vitest';
import { soakEvents } from '../../tools/soaks/events.ts';
import { hasPostgres } from '../support/own-postgres.ts';

it.skipIf(!hasPostgres)(
  'no event is lost, doubled or skipped when writers, subscribers and PostgreSQL are killed (needs its server)',
  async () => {
    const { acknowledged, killed, missedByPosition: _, ...wrong } = await soakEvents(0);
    expect(wrong).toEqual({ lost: 0, doubled: 0, skipped: 0, refusedButStored: 0 });
    expect([acknowledged > 100, killed.server]).toEqual([true, 1]);
  },
);
