/** What the timers of well-known packages are for. */

/**
 * `own`: the service's code, or a package that only passes its interval on. `cron`: one chain of timers for each job, which may fire
 * many times before the job is due. `shared-cron`: one chain for all jobs. `queue`: polls for jobs that only the database knows.
 * `housekeeping`: timeouts, heartbeats and the clean-up of pools and caches. `library`: any other package.
 */
export type TimerRole = 'own' | 'cron' | 'shared-cron' | 'queue' | 'library' | 'housekeeping';

const PACKAGES: readonly (readonly [TimerRole, RegExp])[] = [
  ['own', /^(@nestjs\/schedule|toad-scheduler|set-interval-async|rxjs|delay)$/],
  ['cron', /^(cron|croner|node-cron|cron-schedule|@breejs\/later)$/],
  ['shared-cron', /^(node-schedule|long-timeout)$/],
  ['queue', /^(bull|bullmq|pg-boss|agenda|@hokify\/agenda|@pulsecron\/pulse|graphile-worker)$/],
  ['housekeeping', /^(pg|pg-pool|postgres|mysql|mysql2|mariadb|mongodb|mongoose|ioredis|redis|@redis\/.*|@prisma\/.*|\.prisma)$/],
  ['housekeeping', /^(knex|tarn|generic-pool|sequelize-pool|undici|agentkeepalive|ws|engine\.io|socket\.io|nodemailer|avvio)$/],
  ['housekeeping', /^(express-rate-limit|rate-limiter-flexible|@nestjs\/throttler|node-cache|lru-cache|memorystore|@hapi\/.*)$/],
];

export const roleOfPackage = (name: string): TimerRole => PACKAGES.find(([, pattern]) => pattern.test(name))?.[0] ?? 'library';

/** Most users of these queues schedule nothing. Those who do get the date of the next job from Redis. */
export const learnsScheduleFromRedis = (name: string | null): boolean => name === 'bull' || name === 'bullmq';

/** These poll often, which is slow to simulate. A schedule shows in their statements; a job that is merely delayed does not. */
export const storesScheduleInSql = (name: string | null): boolean => name === 'pg-boss' || name === 'graphile-worker';
export const storesSchedule = (statement: string): boolean => /^insert into \S*(\.schedule|known_crontabs)\b/i.test(statement);

/** A timer that sends only this checks the health of a connection. */
export const isPing = (statement: string): boolean => /^(select #( ?\+ ?#)?( as \w+)?;?|ping)$/i.test(statement);

/** The queue's own maintenance, which would take most seeds from the service's jobs. */
export const isStatementOfQueue = (statement: string): boolean => /pgboss\.|agendaJobs|^BEGIN; SET LOCAL lock_timeout/.test(statement);

/** Whether an answer of Redis has a date in milliseconds, later than `dateMs`. */
export const hasDateAfter = (answer: Buffer, dateMs: number): boolean =>
  [...answer.toString('latin1').matchAll(/[:,\n](\d{13})\r\n/g)].some(([, date]) => Number(date) > dateMs);
