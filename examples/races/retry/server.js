/** A retry without an idempotency key: the provider pays, its answer is lost, and the service asks again. */
import { createServer } from 'node:http';

async function refund(id) {
  // The fix: all attempts carry the same key, and the provider pays once for each key.
  const headers = process.env.FIXED === 'yes' ? { 'idempotency-key': `refund-${id}` } : {};
  for (let attempt = 1; attempt <= 3; attempt++) {
    try {
      const signal = AbortSignal.timeout(2000);
      return (await fetch('https://payments.example/refunds', { method: 'POST', headers, body: id, signal })).status;
    } catch (error) {
      console.error(`attempt ${attempt} of refund ${id} failed: ${error.cause?.code ?? error.name}`);
    }
  }
  return 502;
}

createServer(async (request, response) => {
  response.writeHead(await refund(request.url.split('/')[2])).end();
}).listen(process.env.PORT);
