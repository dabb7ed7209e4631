/** NATS as a system that can be watched. */
import { askedBy } from '../asked-by.ts';
import type { SystemDefinition } from '../watched-system.ts';
import { usualWords } from '../words.ts';
import { clientServersOf } from './client-servers.ts';
import { lookAtNats } from './look-at-nats.ts';

export const nats: SystemDefinition = {
  name: 'nats',
  title: 'NATS',
  schemes: ['nats'],
  process: { program: /^nats-server$/, usualPort: 8222, option: /\s(?:-m|--http_port)[=\s](\d+)/ },
  clientServers: clientServersOf,
  words: usualWords,
  needsMajority: true,
  unit: null,
  position: () => '',
  ...askedBy({ system: "NATS' monitoring", scheme: 'nats', port: 8222 }, lookAtNats),
};
