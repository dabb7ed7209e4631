/** Bundles a program for browsers with Vite, as a user's build would. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { build, type Rollup } from 'vite';

export interface Bundle {
  readonly code: string;
  readonly gzippedBytes: number;
  /** The files that contribute code. */
  readonly files: readonly string[];
  /** What the bundler complained about, such as imports of Node.js' own modules. */
  readonly warnings: readonly string[];
}

/** `program` is saved in `folder`, from which its imports are resolved. */
export async function bundleForBrowser(program: string, folder: string): Promise<Bundle> {
  // A page is an ES module. In a CommonJS package, the bundler would wrap each module in a function.
  const input = join(folder, 'page.mts');
  writeFileSync(input, program);
  const warnings: string[] = [];
  const rolldownOptions = { input, onwarn: ({ message }: { message: string }) => void warnings.push(message) };
  const built = await build({ root: folder, configFile: false, logLevel: 'silent', build: { write: false, rolldownOptions } });
  const [{ code, modules }] = (built as Rollup.RollupOutput).output;
  const files = Object.keys(modules).filter((file) => (modules[file]?.renderedLength ?? 0) > 0);
  return { code, gzippedBytes: gzipSync(code).length, files, warnings };
}
