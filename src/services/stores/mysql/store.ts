/** MySQL or MariaDB as a store. */

import { isSqlHousekeeping } from '../sql/housekeeping.ts';
import { anyName, DEFAULT_DATABASE, type SqlStore } from '../store.ts';
import { delayMysqlCommit } from './protocol/commit-delay.ts';
import { MysqlDecoder } from './protocol/decoder.ts';
import { failMysqlTransaction } from './protocol/failed-transaction.ts';
import { PROTOCOL_VERSION } from './protocol/handshake.ts';
import { MYSQL_PORT } from './protocol/in-words.ts';
import { createFraming } from './protocol/requests.ts';
import { MysqlWire } from './protocol/wire.ts';
import { remedies } from './remedies.ts';
import { rules } from './rules.ts';
import { sendToMysql } from './send-files.ts';

export const mysql: SqlStore = {
  port: MYSQL_PORT,
  rules,
  remedies,
  readsSnapshotByDefault: true,
  createDecoder: () => new MysqlDecoder(),
  isHousekeeping: isSqlHousekeeping,
  signs: {
    name: /mysql|mariadb/i,
    npmClients: /(^|[/-])(mysql2?|mariadb)($|-)/,
    clients: /mysql|mariadb|asyncmy|trilogy|myxql/i,
    otherPorts: [3307],
    socketPaths: ['/run/mysqld/mysqld.sock'],
    socketName: /\/(mysql|mariadb)d?\.sock$/,
    isGreeting: (bytes) => bytes[3] === 0 && bytes[4] === PROTOCOL_VERSION,
  },
  url: (host, port, database = DEFAULT_DATABASE) => `mysql://root@${host}:${port}/${encodeURI(database)}`,
  urlVariable: 'MYSQL_URL',
  reservedSettings: anyName(
    [
      '(base|data|tmp)dir|socket|port|bind_address|pid_file|(skip_)?networking|(skip_)?ssl\\w*|log_error|user|defaults_\\w+',
      'innodb_(page_size|\\w+_file_path|\\w+_dir(ectory)?|use_native_aio|flush_method)|lower_case_table_names|thread_handling|wsrep\\w*',
    ],
    '(loose_)?',
  ),
  replicas: { urlVariable: 'MYSQL_REPLICA_URL', runners: ['processes'] },
  createFraming,
  delayCommit: delayMysqlCommit,
  createWire: () => new MysqlWire(),
  library: 'mysql2/promise',
  sendFiles: sendToMysql,
  failTransaction: failMysqlTransaction,
  loadServer: async () => (await import('./server/mysql-server.ts')).openMysqlServer,
  loadCopier: async () => (await import('./copy/copier.ts')).copier,
};
