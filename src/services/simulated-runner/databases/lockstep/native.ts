/** Compiles the C code in the package's folder `native`, on first use. */
import { chmodSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findBinary, runTool } from '../../../../clusters/adapters/index.ts';
import { cached } from './cache.ts';

export interface NativeCode {
  readonly conductor: string;
  readonly library: string;
  /** For `initdb`, where the user has no name. */
  readonly userNameLibrary: string;
}

const SHARED_LIBRARY = ['-shared', '-fPIC', '-ftls-model=initial-exec', '-ldl', '-pthread'];

const sourceFolder = (): string => fileURLToPath(new URL('../../../../../native/', import.meta.url));

/** Writes the programs into `folder`. Only tests pass `moreFlags`: a warning of a user's compiler must not stop a build. */
export function compileNativeCode(folder: string, hasThreads: boolean, moreFlags: readonly string[] = []): void {
  const compiler = ['cc', 'gcc', 'clang'].map((binary) => findBinary({ binary, package: 'gcc' })).find((path) => path !== null);
  if (compiler === undefined) throw new Error('no C compiler is installed (Debian: apt-get install gcc libc6-dev)');
  const build = (source: string, output: string, ...flags: readonly string[]): void => {
    runTool(compiler, ['-std=gnu11', '-O1', ...moreFlags, join(sourceFolder(), source), '-o', join(folder, output), ...flags]);
    // Whatever the umask is: under root, the server runs as another user.
    chmodSync(join(folder, output), 0o755);
  };
  build('conductor.c', 'conductor');
  if (hasThreads) build('threads.c', 'preload.so', ...SHARED_LIBRARY, '-Wl,-z,initfirst');
  else build('preload.c', 'preload.so', ...SHARED_LIBRARY);
  build('user-name.c', 'user-name.so', '-shared', '-fPIC');
}

/** Throws an Error that says what this machine lacks. */
export function buildNativeCode(hasThreads = false): NativeCode {
  if (process.platform !== 'linux') throw new Error(`this needs Linux, not ${process.platform}`);
  if (hasThreads && process.arch !== 'x64') throw new Error(`this needs an x86-64 processor, not ${process.arch}`);
  const sources = sourceFolder();
  const files = readdirSync(sources).filter((name) => /\.[ch]$/.test(name));
  const texts = files.sort().map((name) => readFileSync(join(sources, name)));
  const name = hasThreads ? 'native-threads' : 'native';
  const folder = cached(name, [process.arch, libcVersion(), ...texts], (draft) => compileNativeCode(draft, hasThreads));
  const conductor = join(folder, 'conductor');
  runTool(conductor, []);
  return { conductor, library: join(folder, 'preload.so'), userNameLibrary: join(folder, 'user-name.so') };
}

/** A home folder may be shared by containers with different C libraries. */
function libcVersion(): string {
  try {
    return runTool('getconf', ['GNU_LIBC_VERSION'], { env: { PATH: '/usr/bin:/bin' } });
  } catch {
    throw new Error('this needs the GNU C library, which Alpine Linux does not have');
  }
}
