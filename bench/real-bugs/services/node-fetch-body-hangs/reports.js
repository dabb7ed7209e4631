import { createServer } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';

const PAGES = 5;
const PAGE_MS = 50;

createServer(async (_request, response) => {
  for (let page = 1; page <= PAGES; page++) {
    response.write(`page ${page}\n`);
    await sleep(PAGE_MS);
  }
  response.end();
}).listen(process.env.PORT);
