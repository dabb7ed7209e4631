/** MariaDB as the database `mysql` of programs. */
import { BINLOG_SETTINGS, type ConnectMysql, openMysqlStore, SYSTEM_DATABASE } from '../../../database-changes/index.ts';
import { MYSQL_PORT, MysqlRequests, mysqlInWords } from '../../../wire/index.ts';
import type { Database } from '../database.ts';
import { connectMysql, loadMysql, MYSQL_LIBRARY } from './queries.ts';
import { DEFAULT_DATABASE, mysqlServer } from './server.ts';
import { runSqlFiles } from '../../../definition/sql-files/send-mysql.ts';

/** Where the server listens and keeps its files, what its first files depend on, and what keeps its runs repeatable. */
const RESERVED_SETTINGS = [
  '(base|data|tmp)dir|socket|port|bind_address|pid_file|(skip_)?networking|(skip_)?ssl\\w*|log_error|user|defaults_\\w+',
  'innodb_(page_size|\\w+_file_path|\\w+_dir(ectory)?|use_native_aio|flush_method)|lower_case_table_names|thread_handling|wsrep\\w*',
];

const connectAsRoot: ConnectMysql = async (options) =>
  (await loadMysql()).createConnection({ uri: mysql.url('mysql', MYSQL_PORT, 'mysql'), ...options });

export const mysql: Database = {
  port: MYSQL_PORT,
  url: (host, port, database = DEFAULT_DATABASE) => `mysql://root@${host}:${port}/${encodeURI(database)}`,
  urlVariable: 'MYSQL_URL',
  describe: mysqlInWords,
  createRequestReader: () => new MysqlRequests(),
  contents: async (defaultDatabase = DEFAULT_DATABASE) => [
    await openMysqlStore({ host: 'mysql', port: MYSQL_PORT }, connectAsRoot, defaultDatabase),
  ],
  settingsForContents: BINLOG_SETTINGS,
  server: mysqlServer,
  settings: {
    args: (name, value) => [`--${name}=${value.replace(/^yes$/, 'ON').replace(/^no$/, 'OFF')}`],
    reserved: new RegExp(`^(loose_)?(${RESERVED_SETTINGS.join('|')})$`, 'i'),
  },
  sql: {
    library: MYSQL_LIBRARY,
    createDatabase: (name) =>
      [DEFAULT_DATABASE, SYSTEM_DATABASE].includes(name)
        ? null
        : { path: '`servers.mysql.databases`', sql: `CREATE DATABASE \`${name}\``, copies: [] },
    createUser(name) {
      const statements = ['%', 'localhost'].map((host) => {
        const account = `'${name}'@'${host}'`;
        return `CREATE USER IF NOT EXISTS ${account}; GRANT ALL ON *.* TO ${account} WITH GRANT OPTION;`;
      });
      return { path: '`servers.mysql.users`', sql: statements.join('\n'), copies: [] };
    },
    run: (files, url, library) => runSqlFiles(files, url, library as typeof import('mysql2/promise')),
    connect: connectMysql,
  },
};
