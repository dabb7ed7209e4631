/** The ways out of common mistakes in a program's set-up. */
import { type Advice, adviseSetting } from '../runtime/advice.ts';

const NOT_SIMULATED = 'is not simulated: switch it off by a variable in `env`';
const NOT_LISTED = 'is missing: add it to `databases` as';

/** By default port. */
const SERVERS: ReadonlyMap<number, string> = new Map([
  [1433, `SQL Server ${NOT_SIMULATED}`],
  [3306, `MySQL ${NOT_LISTED} 'mysql'`],
  [4222, `NATS ${NOT_SIMULATED}`],
  [5432, `PostgreSQL ${NOT_LISTED} 'postgres'`],
  [5672, `RabbitMQ ${NOT_SIMULATED}`],
  [6379, `Redis ${NOT_LISTED} 'redis'`],
  [9042, `Cassandra ${NOT_SIMULATED}`],
  [9092, `Kafka ${NOT_SIMULATED}`],
  [11_211, `Memcached ${NOT_SIMULATED}`],
  [27_017, `MongoDB ${NOT_LISTED} 'mongodb'`],
]);

/** The ports that compose files and connection poolers often give a database in place of its usual one. */
const OTHER_PORTS = [
  { name: 'postgres', title: 'PostgreSQL', pattern: /^(543[3-9]|6432|6543|[1-5]5432|5432\d)$/ },
  { name: 'mysql', title: 'MySQL', pattern: /^(330[7-9]|[1-5]3306|3306\d)$/ },
  { name: 'redis', title: 'Redis', pattern: /^(638\d|16379|6379\d)$/ },
  { name: 'mongodb', title: 'MongoDB', pattern: /^270(18|19|20)$/ },
];

export function adviceForPort(port: number, host = 'localhost'): Advice | undefined {
  const other = OTHER_PORTS.find(({ pattern }) => pattern.test(String(port)));
  if (other === undefined) return SERVERS.has(port) ? { text: SERVERS.get(port) as string } : undefined;
  return adviseSetting(`If that is ${other.title}, add`, { server: other.name, field: 'addresses', names: [`${host}:${port}`] });
}

const MYSQL_ONLY = /corresponds to your MariaDB server version|Unknown collation: 'utf8mb4_\w*0900|Unknown system variable/;
const MARIADB_ADVICE = 'MariaDB stands in for MySQL here: if MySQL takes that statement, write it in a way that both know';

/** The way out if the text of an error shows a common mistake in a program's set-up. */
export function adviceFor(text: string): Advice | undefined {
  if (MYSQL_ONLY.test(text)) return { text: MARIADB_ADVICE };
  const refusedPort = Number(/ECONNREFUSED (?:127\.0\.0\.1|::1):(\d+)/.exec(text)?.[1]);
  const unknownDatabase = /Unknown database '([^']+)'/.exec(text)?.[1];
  if (unknownDatabase !== undefined) return adviseSetting('Add', { server: 'mysql', field: 'databases', names: [unknownDatabase] });
  return adviceForPort(refusedPort);
}

/** The first line of an error's text, and the way out if it is a common mistake in a program's set-up. */
export function withAdvice(text: string): string {
  const [line = ''] = text.split('\n', 1);
  const advice = adviceFor(text);
  return line + (advice === undefined ? '' : `. ${advice.text}`);
}
