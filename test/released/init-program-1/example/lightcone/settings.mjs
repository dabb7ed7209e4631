/**
 * The service under test: settings that several servers keep. The first one takes all writes and tells the others, which
 * answer reads from what they were told. With READS=first they ask the first one instead: then a read is never old.
 */
import { createServer } from 'node:http';

const { PORT, SELF, SERVERS = '', READS = 'anywhere' } = process.env;
const [first, ...others] = SERVERS.split(',');
const settings = new Map();

const server = createServer(async (request, response) => {
  const { method, url = '/', headers } = request;
  let body = '';
  for await (const piece of request) body += piece;
  const asked = { method, ...(method === 'PUT' ? { body } : {}), signal: AbortSignal.timeout(500) };
  if (SELF !== first && headers.from !== first && (method === 'PUT' || READS === 'first')) {
    const answer = await fetch(first + url, asked).catch(() => null);
    response.writeHead(answer?.status ?? 503).end(await answer?.text());
    return;
  }
  if (method === 'PUT') settings.set(url, body);
  if (method === 'PUT' && SELF === first)
    for (const other of others) fetch(other + url, { ...asked, headers: { from: first } }).catch(() => undefined);
  response.end(settings.get(url) ?? 'null');
});
server.listen(PORT);
