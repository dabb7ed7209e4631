/** MySQL as a system that can be watched. */
import { mysqlForm, serversIn } from '../../../../clusters/adapters/index.ts';
import type { SystemDefinition } from '../watched-system.ts';
import { mysqlCollector } from './collector.ts';
import { mysqlWords } from './words.ts';

export const mysql: SystemDefinition = {
  name: 'mysql',
  title: 'MySQL',
  schemes: ['mysql', 'mariadb'],
  words: mysqlWords,
  looksForWriters: 4,
  needsMajority: false,
  unit: 'transactions',
  position: String,
  form: 'mysql://USER@HOST:PORT',
  asking(addresses, { environment, password = environment.MYSQL_PWD, ...encryption }) {
    const servers = serversIn(addresses, mysqlForm, { ...encryption, password });
    return { ...mysqlCollector(servers), servers };
  },
};
