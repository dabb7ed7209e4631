/** A server for `/ACTION/KEY`. An action that throws gives status 500. */
import { createServer } from 'node:http';

export function serve(actions) {
  createServer(async (request, response) => {
    const [, action, key] = request.url.split('/');
    try {
      const result = await actions[action](Number(key));
      response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(result ?? null));
    } catch {
      response.writeHead(500).end();
    }
  }).listen(process.env.PORT);
}
