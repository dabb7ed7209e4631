import { createServer } from 'node:http';
import { inspect } from 'node:util';

export const ADVISORY_LOCK = "SELECT pg_advisory_xact_lock(hashtext('members'))";
export const { DATABASE_URL } = process.env;

export const retry = (work) =>
  work().catch((error) => (/40001|WriteConflict|P2034/.test(inspect(error, { depth: 5 })) ? retry(work) : Promise.reject(error)));

/** Serves POST /NAME with the handler of that name. A handler returns false to refuse. */
export function serve(handlers) {
  createServer(async ({ method, url }, response) => {
    try {
      if (method === 'POST' && (await handlers[url.slice(1)]()) === false) response.statusCode = 409;
    } catch (error) {
      console.error(error);
      response.statusCode = 500;
    }
    response.end();
  }).listen(process.env.PORT);
}
