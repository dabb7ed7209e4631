import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../../tools/modules.ts';
import { pages, slowPages } from '../../tools/pages.ts';
import { byLevel } from '../support/level.ts';

/** These pages hold the figures of long simulations. They change with the runs of a protocol, which CI compares by their hashes. */
const measured = ['docs/reference/protocol-costs.md', 'docs/guides/stores-without-a-leader.md'];

it.each(slowPages.filter((path) => byLevel({ test: !measured.includes(path), all: true })))('%s is what `npm run docs` writes', (path) => {
  const page = readFileSync(join(root, path), 'utf8');
  expect(page).toBe(pages[path]?.(page));
});
