import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, it } from 'vitest';
import type { Engine } from './engine.ts';
import { MemoryConnection } from './memory.ts';
import { openEngine } from './open.ts';
import { SerialEngine } from './serial-engine.ts';
import { contract } from './testing.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-events-'));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

let files = 0;
const engines: { readonly [name: string]: () => Engine } = {
  'in memory': () => new SerialEngine(new MemoryConnection(Date.now)),
  'in a SQLite file': () => openEngine(join(folder, `${files++}.db`)),
};

describe.each(Object.entries(engines))('%s', (_, open) => {
  it.each(Object.entries(contract))('%s', async (_fact, holds) => {
    const engine = open();
    try {
      await holds(engine);
    } finally {
      await engine.close();
    }
  });
});
