/** The folders of a product, which all checkouts share. */
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { Product } from './product.ts';

/** The reference has a recording of its own, because it cannot replay the logins of a later recorder. */
export type ProjectFolder = 'project' | 'reference-project';

export const folderOf = ({ name }: Product, part: 'installed' | ProjectFolder | 'reports'): string =>
  join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'lightcone', 'products', name, part);

/** Empties the folder and calls `fill`, unless an earlier call with the same key has succeeded. */
export function fillOnce(folder: string, key: string, fill: () => void): void {
  const marker = join(folder, '.complete');
  if (existsSync(marker) && readFileSync(marker, 'utf8') === key) return;
  rmSync(folder, { recursive: true, force: true });
  mkdirSync(folder, { recursive: true });
  fill();
  writeFileSync(marker, key);
}
