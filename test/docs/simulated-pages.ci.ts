import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { pages, simulatedPages } from '../../tools/pages.ts';

it.each(simulatedPages)('%s is what `npm run docs` writes', (path) => {
  const page = readFileSync(join(root, path), 'utf8');
  expect(page).toBe(pages[path]?.(page));
});
