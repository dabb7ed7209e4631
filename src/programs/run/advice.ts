/** The ways out of common mistakes in a program's set-up. */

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

export const adviceForPort = (port: number): string | undefined => SERVERS.get(port);

/** The way out if the text of an error shows a common mistake in a program's set-up. */
export function adviceFor(text: string): string | undefined {
  const refusedPort = Number(/ECONNREFUSED (?:127\.0\.0\.1|::1):(\d+)/.exec(text)?.[1]);
  return adviceForPort(refusedPort);
}

/** The first line of an error's text, and the way out if it is a common mistake in a program's set-up. */
export function withAdvice(text: string): string {
  const [line = ''] = text.split('\n', 1);
  const advice = adviceFor(text);
  return line + (advice === undefined ? '' : `. ${advice}`);
}
