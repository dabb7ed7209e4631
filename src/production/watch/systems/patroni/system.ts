/** Patroni as a system that can be watched. */
import { askedBy } from '../asked-by.ts';
import { postgresWords, walPosition } from '../postgres/words.ts';
import type { SystemDefinition } from '../watched-system.ts';
import { lookAtPatroni } from './look-at-patroni.ts';

export const patroni: SystemDefinition = {
  name: 'patroni',
  title: 'Patroni',
  schemes: ['patroni'],
  recover: { scheme: 'patroni', furtherAddresses: ['postgres://EACH_SERVER'] },
  words: postgresWords,
  needsMajority: false,
  unit: 'bytes',
  position: walPosition,
  ...askedBy({ system: "Patroni's REST API", scheme: 'patroni', port: 8008, login: true }, lookAtPatroni),
};
