/** What the services of the galleries share: a server for `POST /ACTION/ID/ARGUMENT`. */
import { createServer } from 'node:http';

/** Each service has its bug, and the fix beside it. */
export const FIXED = process.env.FIXED === 'yes';

export function serve(actions) {
  createServer(async (request, response) => {
    const [, action, id, argument] = request.url.split('/');
    try {
      await actions[action](Number(id), argument);
    } catch (error) {
      console.error(`${request.url} failed: ${error.message}`);
      response.statusCode = error.status ?? 500;
    }
    response.end();
  }).listen(process.env.PORT);
}
