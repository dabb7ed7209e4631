/**
 * The pages that are shown in a browser, each one file built from `web`. The published package contains the built pages. A
 * checkout builds one on first use, and again when its sources are newer.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { LightconeError } from '../../core/index.ts';

/** `template`: the HTML report. `dashboard`: the status page of the watch. */
export type PageName = 'template' | 'dashboard';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const sources = join(root, 'web');
const inCheckout = fileURLToPath(import.meta.url).startsWith(join(root, 'src') + sep);

function newestMs(folder: string): number {
  return Math.max(0, ...readdirSync(folder, { recursive: true, encoding: 'utf8' }).map((path) => statSync(join(folder, path)).mtimeMs));
}

const isStale = (built: string): boolean =>
  inCheckout && existsSync(sources) && (!existsSync(built) || statSync(built).mtimeMs < newestMs(sources));

const known = new Map<string, string>();

/** `plan`: the page of a plan. Throws LC_ENVIRONMENT if the page is missing and cannot be built. */
export function pageTemplate(name: PageName | 'plan'): string {
  const kept = known.get(name);
  if (kept !== undefined) return kept;
  const path = join(root, 'dist', 'report', `${name}.html`);
  let said = '';
  if (isStale(path)) {
    const built = spawnSync(process.execPath, [join(root, 'tools', 'run.js'), join('tools', 'build-web.ts')], {
      cwd: root,
      encoding: 'utf8',
    });
    if (built.status !== 0) said = ` (${(built.stderr ?? '').trim().split('\n').at(-1) || built.error?.message || 'it ended early'})`;
  }
  if (said !== '' || !existsSync(path))
    throw new LightconeError('LC_ENVIRONMENT', `the page is not built${said}: run \`npm ci && npm run build:web\``, { path });
  const text = readFileSync(path, 'utf8');
  known.set(name, text);
  return text;
}
