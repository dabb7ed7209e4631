/** For the tests that run `init program` and then `check` on a small backend. Each backend is a shop that can sell its last item twice. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { commandIn, type Ended } from '../testing.ts';

export type ProjectFiles = { readonly [path: string]: string };

const ITEM = { type: 'object', required: ['name'], properties: { name: { type: 'string' } } };
const ID = { name: 'id', in: 'path', required: true, schema: { type: 'integer' } };

export const SHOP_DESCRIPTION = JSON.stringify({
  openapi: '3.0.0',
  paths: {
    '/items': { post: { operationId: 'createItem', requestBody: { content: { 'application/json': { schema: ITEM } } } } },
    '/items/{id}/orders': { post: { operationId: 'order', parameters: [ID] } },
  },
});

/** A virtual environment that has Debian's packages, whichever Python comes first in `PATH`. */
export const DEBIAN_PYTHON: ProjectFiles = { '.venv/bin/python': '#!/bin/sh\nexec /usr/bin/python3 -B "$@"\n' };

export interface Initialized extends Ended {
  /** The text of lightcone/program.mjs. */
  readonly definition: string;
  /** Runs the command that `init` has printed as the next step, with further options. */
  runNext(more?: string): Promise<Ended>;
}

/** Writes the files into the folder, and runs `init program` there. */
export async function initIn(folder: string, files: ProjectFiles, options = '', environment: NodeJS.ProcessEnv = {}): Promise<Initialized> {
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text, { mode: text.startsWith('#!') ? 0o755 : 0o644 });
  }
  const run = (line: string): Promise<Ended> => commandIn(folder).started(line.trim(), environment).ended;
  const ended = await run(`init program ${options}`);
  if (ended.code !== 0) throw new Error(`init program ended with ${ended.code}: ${ended.out}${ended.err}`);
  const runNext = (more = ''): Promise<Ended> => run(`${/^Next: npx lightcone (.*)$/m.exec(ended.out)?.[1]} ${more}`);
  return { ...ended, definition: readFileSync(join(folder, 'lightcone/program.mjs'), 'utf8'), runNext };
}
