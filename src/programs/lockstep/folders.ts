/** The folders of a real server, and the user who owns them. */
import { chownSync, copyFileSync, existsSync, mkdirSync, readdirSync, rmSync, statfsSync, statSync, utimesSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, resolve } from 'node:path';

/** PostgreSQL refuses to run as root, and no server should. */
export const NOBODY = 65_534;
export const isRoot = (): boolean => process.getuid?.() === 0;

const MEMORY = '/dev/shm';
const ENOUGH_BYTES = 1e9;

const isOpenToAll = (path: string): boolean => (statSync(path).mode & 1) === 1 && (path === '/' || isOpenToAll(dirname(path)));

/** In memory where there is room, because each run rewrites files. */
export function temporaryRoot(): string {
  const { bavail = 0, bsize = 0 } = existsSync(MEMORY) ? statfsSync(MEMORY) : {};
  if (bavail * bsize > ENOUGH_BYTES) return MEMORY;
  const usual = resolve(tmpdir());
  return !isRoot() || isOpenToAll(usual) ? usual : '/tmp';
}

export function createServerFolder(path: string): void {
  mkdirSync(path, { mode: 0o700 });
  if (isRoot()) chownSync(path, NOBODY, NOBODY);
}

/** Makes `folder` equal to `template`. Copies are dated 1970, so only files that were written since are copied again. */
export function restoreFolder(template: string, folder: string): void {
  if (!existsSync(folder)) createServerFolder(folder);
  const entries = readdirSync(template, { withFileTypes: true });
  const names = new Set(entries.map(({ name }) => name));
  for (const name of readdirSync(folder)) if (!names.has(name)) rmSync(`${folder}/${name}`, { recursive: true });
  for (const entry of entries) {
    const [from, to] = [`${template}/${entry.name}`, `${folder}/${entry.name}`];
    if (entry.isDirectory()) restoreFolder(from, to);
    else if (statSync(to, { throwIfNoEntry: false })?.mtimeMs !== 0) {
      rmSync(to, { force: true });
      copyFileSync(from, to);
      if (isRoot()) chownSync(to, NOBODY, NOBODY);
      utimesSync(to, 0, 0);
    }
  }
}
