import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { pages, slowPages } from '../../tools/pages.ts';

it.each(slowPages)('%s is what `npm run docs` writes', (path) => {
  const page = readFileSync(join(root, path), 'utf8');
  expect(page).toBe(pages[path]?.(page));
});
