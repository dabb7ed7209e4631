import { writeFileSync } from 'node:fs';
import { afterAll, expect, it, vi } from 'vitest';
import { checkProgram } from '../../search/check-program.ts';
import { serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';

afterAll(createFolder());

it('checkProgram hides a secret of the env file beside the service, also in a statement that is cut', async () => {
  writeFileSync(new URL('.env', folder), 'ACME=Zq7kW9xLm2RtVb4Hn6Jc8PdYe5Fs3Ga1Uo0Ti7Ew9Qr2\n');
  const entry = writeService(`process.loadEnvFile(new URL('.env', import.meta.url));
    const redis = new (await import('${import.meta.resolve('ioredis')}')).default('redis://localhost');
    ${serving("await redis.set('key', process.env.ACME); setImmediate(() => { throw new Error('bad ' + process.env.ACME); });")}`);
  const printed = vi.spyOn(console, 'error').mockImplementation(() => undefined);
  const operations = { call: ({ url }: { readonly url: string }) => fetch(url, { method: 'POST' }) };
  const checking = checkProgram({ entry, nodes: 1, databases: ['redis'], faults: [], compare: false, seeds: 1, operations, check() {} });
  const text = `${await checking.catch((error: Error) => error.stack)} ${printed.mock.calls.join()}`;
  printed.mockRestore();
  expect(text).toMatch(/bad \[redacted\].*SET key \[redacted\]/s);
  expect(text).not.toMatch(/Zq7k|Qr2/);
});
