/** A JSON server with routes such as `POST /orders/:id`. */
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';

export class Refusal extends Error {
  constructor(status, message, details) {
    super(message);
    this.status = status;
    this.details = details;
  }
}

/** Ends the request with an error status. */
export function refuse(status, message, details = {}) {
  throw new Refusal(status, message, details);
}

async function route(routes, request) {
  for (const [name, handle] of Object.entries(routes)) {
    const match = new RegExp(`^${name.replace(/:(\w+)/g, '(?<$1>[^/]+)')}$`).exec(`${request.method} ${request.url}`);
    if (match === null) continue;
    const body = JSON.parse((await text(request)) || '{}');
    return handle({ params: match.groups ?? {}, body, headers: request.headers });
  }
  return refuse(404, 'no such route');
}

/** A handler returns the body of its answer, or nothing for 204. */
export function serve(routes) {
  createServer(async (request, response) => {
    const send = (status, body) => response.writeHead(status, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    try {
      const body = await route(routes, request);
      send(body === undefined ? 204 : 200, body);
    } catch (error) {
      if (error instanceof Refusal) return send(error.status, { error: error.message, ...error.details });
      console.error(`${request.method} ${request.url} failed: ${error.message}`);
      send(500, { error: 'internal error' });
    }
  }).listen(process.env.PORT);
}
