/** The statements from which MariaDB creates its own tables. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** What `mariadb-install-db` sends, without the help texts and the schema `sys`. */
export function mariadbBootstrap(binary: string): string {
  const share = join(dirname(realpathSync(binary)), '..', 'share');
  const read = (name: string): string => {
    const paths = ['mysql', 'mariadb', '.'].flatMap((folder) => ['mysql', 'mariadb'].map((of) => join(share, folder, `${of}_${name}.sql`)));
    const path = paths.find((each) => existsSync(each));
    if (path === undefined) throw new Error(`mysql_${name}.sql is not in ${share}`);
    return readFileSync(path, 'utf8');
  };
  const tables = ['system_tables', 'performance_tables', 'system_tables_data'].map(read);
  return ['CREATE DATABASE mysql;', 'USE mysql;', 'SET @auth_root_socket=NULL;', ...tables, ''].join('\n');
}
