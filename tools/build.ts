/** Writes `dist`: the chunks of code, and a declaration for each source file. Takes out what is stale, so that it is not published. */
import { existsSync, globSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { tagInternalDeclarations } from './api/internal-names.ts';
import { writeChunks } from './chunks/write.ts';
import { root } from './modules.ts';
import { command } from './suite.ts';

function pruneDeclarations(): void {
  for (const path of globSync('**/*.d.ts', { cwd: join(root, 'dist') })) {
    if (!existsSync(join(root, 'src', path.replace(/\.d\.ts$/, '.ts')))) rmSync(join(root, 'dist', path), { force: true });
  }
}

const { status } = command('tsc', ['-b']);
pruneDeclarations();
if (status === 0) tagInternalDeclarations(join(root, 'dist'));
await writeChunks();
process.exitCode = status ?? 1;
