/**
 * Removes from a dump what belongs to its original server, so that it loads into an empty database of any name.
 * Texts have one character for each byte. A dump of a single database keeps its line numbers.
 */
import { groupBy } from '../../../base/core/index.ts';
import { NOT_COPIED } from './postgres-dump.ts';

export interface DatabaseSql {
  /** Undefined if the dump does not name its database. */
  readonly name: string | undefined;
  readonly sql: string;
}

const COPY_ROWS = /^(COPY .* FROM stdin;\n[\s\S]*?^\\\.$)/m;
/** What `pg_dump --clean` puts before the first object. It fails in an empty database. */
const CLEANING =
  /(?<=^SET row_security = off;\n\n)((DROP|ALTER|SELECT pg_catalog\.lo_unlink|-- \*not\*).*\n|CREATE OR REPLACE VIEW [^;]*;\n)+/gm;
const DATABASE_SETTING = /^ALTER (ROLE .+? IN )?DATABASE (?:".*?"|\S+) (SET "?([\w.]+).*);$/gm;
const OF_POSTGRES_SERVER =
  /^((CREATE|DROP|ALTER|COMMENT ON|(GRANT|REVOKE) [A-Z,]+ ON) (DATABASE|SUBSCRIPTION)|SECURITY LABEL|SET default_tablespace) ([^;']|'[^']*')*;$|^\\(connect .*|encoding SQL_ASCII)$/gm;
const CONNECTION = /^\\connect (?:-\S+ "dbname=)?["']?(.+?)["']*$/m;
/** The loading user stands in for `postgres`, which therefore stays as it is. */
const ROLE_STATEMENT = /^((CREATE|ALTER) ROLE (?!postgres\b)|GRANT \S+ TO ).*;$/gm;
const OF_MYSQL_SERVER =
  /^(SET (@@GLOBAL\.|GLOBAL )GTID_\w+ ?=[^;]*|(CHANGE (MASTER|REPLICATION SOURCE) TO|\/\*!40000 DROP DATABASE) .*|(STOP|START) (SLAVE|REPLICA));$/gim;
const MYSQL_SYSTEM_DATABASE = /^(mysql|sys|(information|performance)_schema)$/;

const blank = (text: string): string => text.replace(/[^\n]/g, '');

/** Ignores a failure: a role may exist already, a setting may be unknown, and the server of `--database` allows neither. */
const tryOnServer = (body: string): string => `DO $do$ BEGIN ${body}; EXCEPTION WHEN OTHERS THEN NULL; END $do$;`;
const tryOnDatabase = (before: string, after: string): string =>
  tryOnServer(`EXECUTE $sql$${before} DATABASE $sql$ || quote_ident(current_database()) || $sql$ ${after}$sql$`);

/** The service may log in as the original owner of the database, who could create schemas and tables. */
const OWNERS_RIGHTS = tryOnDatabase('GRANT CREATE ON', 'TO PUBLIC') + tryOnServer('GRANT ALL ON SCHEMA public TO PUBLIC');

const withoutPostgresServer = (statements: string): string =>
  statements
    .replace(CLEANING, blank)
    .replace(/^CREATE SCHEMA (?="?public"?;$)/m, '$&IF NOT EXISTS ')
    .replace(DATABASE_SETTING, (_, role = '', setting, name) => (NOT_COPIED.test(name) ? '' : tryOnDatabase(`ALTER ${role}`, setting)))
    .replace(OF_POSTGRES_SERVER, blank);

/** The output of pg_dumpall has a part for each database that has tables. Each gets all roles, without their passwords. */
export function splitPostgresDump(dump: string): readonly DatabaseSql[] {
  const [head = '', ...sections] = dump.split(/^(?=\\connect )/m);
  const groups = [...groupBy(sections, (section) => CONNECTION.exec(section)?.[1])];
  const toPortable = (sql: string): string =>
    sql.split(COPY_ROWS).reduce((text, part, i) => text + (i % 2 === 0 ? withoutPostgresServer(part) : part), OWNERS_RIGHTS);
  if (groups.length <= 1) return [{ name: groups[0]?.[0], sql: toPortable(dump) }];
  const roles = (head.match(ROLE_STATEMENT) ?? []).map((line) => tryOnServer(line.replace(/ PASSWORD '[^']*'| GRANTED BY .*|;$/g, '')));
  const databases = groups.map(([name, own]) => ({ name, sql: roles.join('') + toPortable(own.join('')) }));
  return databases.filter(({ sql }) => /^CREATE (\w+ )?TABLE /m.test(sql));
}

/** A view may use another database, so several databases stay in one text. The largest has that text, and the others have none. */
export function splitMysqlDump(dump: string): readonly DatabaseSql[] {
  const [head = '', ...all] = dump.replace(OF_MYSQL_SERVER, blank).split(/^(?=CREATE DATABASE .*`.*;$|USE `.*`;$)/m);
  const nameOf = (section: string): string => /`(.+?)`/.exec(section)?.[1] ?? '';
  const sections = all.filter((section) => !MYSQL_SYSTEM_DATABASE.test(nameOf(section)));
  const names = [...new Set(sections.toSorted((a, b) => b.length - a.length).map(nameOf))];
  if (names.length > 1) return names.map((name, i) => ({ name, sql: i === 0 ? head + sections.join('') : '' }));
  const sql = [head, ...sections]
    .join('')
    .replace(/^(?:CREATE|ALTER) DATABASE .*`(?= (\/\*!40100|CHARACTER SET) )/gm, 'ALTER DATABASE')
    .replace(/^(CREATE DATABASE|USE) .*`.*;$/gm, '');
  return [{ name: names[0] ?? /^-- Host: .*Database: (.+)/m.exec(head)?.[1], sql }];
}
