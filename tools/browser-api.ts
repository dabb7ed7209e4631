/** The entry points of Lightcone that a user's protocol may import in the lab. Each becomes `api/NAME.js` of the page. */
import { readdirSync } from 'node:fs';
import { join, resolve } from 'node:path';
import type { Plugin } from 'vite';
import { root } from './modules.ts';

const api = join(root, 'src', 'api');
const modules = ['core', 'simulation', 'ordering', 'clocks', 'crdt', 'scenario', 'checkers', 'trace', 'workloads', 'exercises'];

export function browserEntries(): { readonly [name: string]: string } {
  const protocols = readdirSync(join(api, 'protocols')).map((file) => `protocols/${file.replace(/\.ts$/, '')}`);
  return Object.fromEntries(['index', ...modules, ...protocols].map((name) => [`api/${name.replace('/', '-')}`, join(api, `${name}.ts`)]));
}

/** Leaves out of the root entry point what it exports from other modules, most of which need Node.js. */
export const browserApi: Plugin = {
  name: 'browser-api',
  enforce: 'pre',
  transform(code, id) {
    if (resolve(id) !== join(api, 'index.ts')) return null;
    const statements = [...code.matchAll(/^export \{[^}]*\} from '\.\.\/(?:\w+\/)?(\w+)\/index\.ts';/gm)];
    return statements.flatMap(([statement, module = '']) => ([...modules, 'simulator'].includes(module) ? [statement] : [])).join('\n');
  },
};
