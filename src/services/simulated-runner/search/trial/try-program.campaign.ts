import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, it, onTestFinished } from 'vitest';
import { tryOperations } from './try-program.ts';

const SERVER = `import { createServer } from 'node:http';
let hasCart = false;
createServer(({ url }, response) => {
  hasCart ||= url === '/cart';
  response.writeHead(url === '/cart' || (url === '/order' && hasCart) ? 200 : 400).end();
}).listen(process.env.PORT);`;

it('tryOperations does not report an operation that only needs an earlier one', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-trial-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, 'server.mjs'), SERVER);
  const post =
    (path: string) =>
    ({ url }: { readonly url: string }) =>
      fetch(url + path, { method: 'POST' });
  const operations = { cart: post('/cart'), order: post('/order'), broken: post('/broken') };
  const trial = await tryOperations(
    { services: { api: { entry: './server.mjs' } }, operations },
    pathToFileURL(join(folder, 'program.mjs')),
  );
  expect(trial).toMatchObject({ value: new Map([['broken', 'HTTP_400']]) });
}, 60_000);
