/** The ways out of common mistakes in a program's set-up. */

const NOT_SIMULATED = 'is not simulated: switch it off by a variable in `env`';
const NOT_LOCAL = 'is not on localhost here: name it in `databases`, and read its address from';

/** By default port. */
const SERVERS: ReadonlyMap<number, string> = new Map([
  [1433, `SQL Server ${NOT_SIMULATED}`],
  [3306, `MySQL ${NOT_LOCAL} MYSQL_URL`],
  [4222, `NATS ${NOT_SIMULATED}`],
  [5432, `PostgreSQL ${NOT_LOCAL} DATABASE_URL`],
  [5672, `RabbitMQ ${NOT_SIMULATED}`],
  [6379, `Redis ${NOT_LOCAL} REDIS_URL`],
  [9042, `Cassandra ${NOT_SIMULATED}`],
  [9092, `Kafka ${NOT_SIMULATED}`],
  [11_211, `Memcached ${NOT_SIMULATED}`],
  [27_017, `MongoDB ${NOT_LOCAL} MONGODB_URL`],
]);

export const adviceForPort = (port: number): string | undefined => SERVERS.get(port);

const ADVICE: readonly (readonly [RegExp, string])[] = [
  [
    /ECONNREFUSED (127\.0\.0\.1|::1):(5432|6379)/,
    'A database is not on localhost here: read DATABASE_URL or REDIS_URL, or give the service its address with `env`',
  ],
  [/does not support SSL/, 'The simulated PostgreSQL has no TLS: turn `ssl` off by a variable in `env`'],
];

/** The first line of an error's text, and the way out if it is a common mistake in a program's set-up. */
export function withAdvice(text: string): string {
  const [line = ''] = text.split('\n', 1);
  const refusedPort = Number(/ECONNREFUSED (?:127\.0\.0\.1|::1):(\d+)/.exec(text)?.[1]);
  const advice = ADVICE.find(([pattern]) => pattern.test(text))?.[1] ?? adviceForPort(refusedPort);
  return line + (advice === undefined ? '' : `. ${advice}`);
}
