/** Compiles the C code in the package's folder `native`, on first use. Each function throws an Error that says what this machine lacks. */
import { spawnSync } from 'node:child_process';
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findOrFillFolder } from './cached-folder.ts';

export const SHARED_LIBRARY = ['-shared', '-fPIC', '-ftls-model=initial-exec', '-ldl', '-pthread'];
/** The libraries that real processes preload. Each is built from the C file of its name. */
export const PRELOADS = ['source-lines', 'sqlite'] as const;

const sourceFolder = (): string => fileURLToPath(new URL('../../../native/', import.meta.url));

export function compile(source: string, output: string, flags: readonly string[]): void {
  const args = ['-std=gnu11', '-O1', join(sourceFolder(), source), '-o', output, ...flags];
  for (const compiler of ['cc', 'gcc', 'clang']) {
    const { error, status, signal, stderr } = spawnSync(compiler, args, { encoding: 'utf8' });
    if (error !== undefined) continue;
    if (status !== 0) throw new Error(`${compiler} failed: ${/^.*(error|fatal).*/im.exec(stderr)?.[0] ?? signal ?? `exit code ${status}`}`);
    // Whatever the umask is: under root, a server runs as another user.
    chmodSync(output, 0o755);
    return;
  }
  throw new Error('no C compiler is installed (Debian: apt-get install gcc libc6-dev)');
}

/** All that a build depends on. A home folder may be shared by containers with different C libraries. */
export function readBuildInputs(): readonly (string | Buffer)[] {
  if (process.platform !== 'linux') throw new Error(`this needs Linux, not ${process.platform}`);
  const libc = spawnSync('getconf', ['GNU_LIBC_VERSION'], { env: { PATH: '/usr/bin:/bin' } });
  if (libc.status !== 0) throw new Error('this needs the GNU C library, which Alpine Linux does not have');
  const files = readdirSync(sourceFolder()).filter((name) => /\.[ch]$/.test(name));
  return [process.arch, libc.stdout, ...files.sort().map((name) => readFileSync(join(sourceFolder(), name)))];
}

/** Returns the path of the program that skips time, in the user's cache folder. */
export function buildSupervisor(): string {
  if (process.arch !== 'x64') throw new Error(`skipping time needs x86-64, not ${process.arch}`);
  const programIn = (folder: string): string => join(folder, 'skip-time');
  return programIn(
    findOrFillFolder('skip-time', readBuildInputs(), (draft) => compile('skip-time.c', programIn(draft), ['-fno-stack-protector'])),
  );
}

/** Returns the path of the library, in the user's cache folder. */
export function buildPreload(name: (typeof PRELOADS)[number]): string {
  const libraryIn = (folder: string): string => join(folder, `${name}.so`);
  return libraryIn(findOrFillFolder(name, readBuildInputs(), (draft) => compile(`${name}.c`, libraryIn(draft), SHARED_LIBRARY)));
}
