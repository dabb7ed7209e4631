import PgBoss from 'pg-boss';
import { logError } from '../support/log.js';
import { connection, retryWhileUnreachable } from '../support/postgres.js';

// pg-boss 10 does not await the statement that completes or fails a job. If that is lost, the job expires and runs again.
process.on('unhandledRejection', logError);

export const startBoss = (options) =>
  retryWhileUnreachable(() => new PgBoss({ ...connection, schedule: false, ...options }).on('error', logError).start());
