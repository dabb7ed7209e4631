/** MongoDB as a system that can be watched. */
import { mongodbForm, serversIn } from '../../../../clusters/adapters/index.ts';
import type { SystemDefinition } from '../watched-system.ts';
import { mongodbCollector } from './collector.ts';
import { mongodbWords, oplogTime } from './words.ts';

export const mongodb: SystemDefinition = {
  name: 'mongodb',
  title: 'MongoDB',
  schemes: ['mongodb', 'mongodb+srv'],
  words: mongodbWords,
  needsMajority: true,
  unit: 's',
  position: oplogTime,
  form: 'mongodb://USER@HOST:PORT,HOST:PORT',
  asking(addresses, { environment, password = environment.MONGODB_PASSWORD, ...encryption }) {
    const servers = serversIn(addresses, mongodbForm, { ...encryption, password });
    return { ...mongodbCollector(servers), servers };
  },
};
