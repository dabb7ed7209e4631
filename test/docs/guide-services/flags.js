/** Feature flags on one leader, to which the other servers forward requests. The bug: they cache its answers for a second. */
import { createServer } from 'node:http';
import { text } from 'node:stream/consumers';
import { FIXED } from '../../../examples/serve.js';

const { LEADER_URL, PORT } = process.env;
const flags = new Map();

async function answer(method, path, body) {
  if (LEADER_URL === '') {
    if (method === 'PUT') flags.set(path, body);
    return flags.get(path) ?? '{"value":null}';
  }
  if (method === 'GET' && flags.has(path)) return flags.get(path);
  const response = await fetch(LEADER_URL + path, { method, body: body || undefined, signal: AbortSignal.timeout(500) });
  const flag = await response.text();
  if (!FIXED) {
    flags.set(path, flag);
    setTimeout(() => flags.delete(path), 1000);
  }
  return flag;
}

createServer(async (request, response) => {
  try {
    response.end(await answer(request.method, request.url, await text(request)));
  } catch {
    response.writeHead(503).end();
  }
}).listen(PORT);
