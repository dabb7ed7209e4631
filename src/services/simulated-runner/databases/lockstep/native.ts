/** Builds the C code that runs database servers in lockstep with the simulator. */
import { join } from 'node:path';
import { compile, readBuildInputs, SHARED_LIBRARY } from '../../../../base/node/native-code.ts';
import { runTool } from '../../../../clusters/adapters/index.ts';
import { cached } from './cache.ts';

export interface NativeCode {
  readonly conductor: string;
  readonly library: string;
  /** For `initdb`, where the user has no name. */
  readonly userNameLibrary: string;
}

/** Writes the programs into `folder`. Only tests pass `moreFlags`: a warning of a user's compiler must not stop a build. */
export function compileNativeCode(folder: string, hasThreads: boolean, moreFlags: readonly string[] = []): void {
  const build = (source: string, output: string, ...flags: readonly string[]): void =>
    compile(source, join(folder, output), [...moreFlags, ...flags]);
  build('conductor.c', 'conductor');
  if (hasThreads) build('threads.c', 'preload.so', ...SHARED_LIBRARY, '-Wl,-z,initfirst');
  else build('preload.c', 'preload.so', ...SHARED_LIBRARY);
  build('user-name.c', 'user-name.so', '-shared', '-fPIC');
}

/** Throws an Error that says what this machine lacks. */
export function buildNativeCode(hasThreads = false): NativeCode {
  const inputs = readBuildInputs();
  if (hasThreads && process.arch !== 'x64') throw new Error(`this needs an x86-64 processor, not ${process.arch}`);
  const name = hasThreads ? 'native-threads' : 'native';
  const folder = cached(name, inputs, (draft) => compileNativeCode(draft, hasThreads));
  const conductor = join(folder, 'conductor');
  runTool(conductor, []);
  return { conductor, library: join(folder, 'preload.so'), userNameLibrary: join(folder, 'user-name.so') };
}
