/** The files of Lightcone's own code. Two builds of one version may compute different results. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

const isCode = (name: string): boolean => /\.(js|ts|c|h)$/.test(name) && !/\.(d|test|ci|campaign|soak)\.ts$/.test(name);

export const ownRoot = (): string => fileURLToPath(new URL('../../../../../', import.meta.url));

/** Paths from `ownRoot`, sorted. */
export function ownCodeFiles(): readonly string[] {
  const filesIn = (folder: string): readonly string[] =>
    readdirSync(join(ownRoot(), folder), { withFileTypes: true }).flatMap((entry) => {
      const path = `${folder}/${entry.name}`;
      return entry.isDirectory() ? filesIn(path) : isCode(entry.name) ? path : [];
    });
  return [import.meta.url.endsWith('.ts') ? 'src' : 'dist', 'native'].flatMap(filesIn).sort();
}
