/** The pages that are shown in a browser, each one file built from `web`. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { getOrCreate } from '../../../base/core/index.ts';
import { ensureBuilt, root } from './checkout-build.ts';

/** `template`: the HTML report. `dashboard`: the status page of the watch. */
export type PageName = 'template' | 'dashboard';

const known = new Map<string, string>();

/** `plan`: the page of a plan. Throws LC_ENVIRONMENT if the page is missing and cannot be built. */
export function pageTemplate(name: PageName | 'plan'): string {
  return getOrCreate(known, name, () => {
    const path = join(root, 'dist', 'report', `${name}.html`);
    ensureBuilt('the page', path, ['web'], ['build-web.ts']);
    return readFileSync(path, 'utf8');
  });
}
