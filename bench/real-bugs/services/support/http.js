/** HTTP for the services that need no framework. */
import { createServer } from 'node:http';

/** `routes` maps `POST /jobs` to a function. It gets the next segment of the path, and its result is the JSON of the response. */
export function serve(routes) {
  const server = createServer(async (request, response) => {
    const [, resource, key] = request.url.split('/');
    const route = routes[`${request.method} /${resource}`];
    if (route === undefined) return void response.writeHead(404).end();
    try {
      response.end(JSON.stringify((await route(key)) ?? null));
    } catch (error) {
      response.writeHead(500).end(JSON.stringify({ error: error.message }));
    }
  });
  return server.listen(process.env.PORT);
}

export const post = (url, body = {}) => fetch(url, { method: 'POST', body: JSON.stringify(body) });

/** Calls another system, and returns the JSON of its answer. */
export async function call(url, body = {}) {
  const response = await fetch(url, { method: 'POST', body: JSON.stringify(body), signal: AbortSignal.timeout(5000) });
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  return response.json();
}

export async function getJson(url) {
  const response = await fetch(url, { signal: AbortSignal.timeout(10_000) });
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  return response.json();
}
