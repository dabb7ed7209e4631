/** For tests that read a project. They change the working directory, and so need their own process. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

const home = process.cwd();
let project: string | null = null;

/** Call it after each test. */
export function leaveProject(): void {
  process.chdir(home);
  if (project !== null) rmSync(project, { recursive: true });
  project = null;
}

/** Makes a project the working directory. A file is empty, or a name with its text, its bytes or its JSON. Null: there is no package.json. */
export function enterProject(manifest: object | null, files: readonly (string | readonly [string, unknown])[]): void {
  project = mkdtempSync(join(tmpdir(), 'lightcone-init-'));
  process.chdir(project);
  if (manifest !== null) writeFileSync('package.json', JSON.stringify(manifest));
  for (const [file, content] of files.map((one) => (typeof one === 'string' ? ([one, ''] as const) : one))) {
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, typeof content === 'string' || Buffer.isBuffer(content) ? content : JSON.stringify(content));
  }
}
