/** Lets code in Lightcone's own process see the files of a layer. The functions of `node:fs` then get paths below the layer's root. */
import { AsyncLocalStorage } from 'node:async_hooks';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, isAbsolute, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { attempt } from '../attempt.ts';

/** `follow`: a link at the end of the path is followed. `entry`: the link itself is meant. `text`: the argument is no path to open. */
type Argument = 'follow' | 'entry' | 'text';
type Method = (this: unknown, ...args: unknown[]) => unknown;

const FUNCTIONS: readonly (readonly [names: string, ...args: Argument[]])[] = [
  [
    'access appendFile chmod chown exists mkdir open openAsBlob opendir readFile readdir stat statfs truncate utimes watch writeFile',
    'follow',
  ],
  ['lchown lstat lutimes mkdtemp mkdtempDisposable readlink rm rmdir unlink', 'entry'],
  ['copyFile cp', 'follow', 'follow'],
  ['link rename', 'entry', 'entry'],
  ['symlink', 'text', 'entry'],
];
const MOST_LINKS = 40;
const KERNEL_FILE = /^\/(proc|dev(?!\/shm(\/|$)))\//;

const roots = new AsyncLocalStorage<string>();
const { lstatSync, readlinkSync } = fs;

/** The kernel would follow an absolute link from the real root, so the links are followed here. */
export function pathInLayer(root: string, path: string, last: Argument = 'follow'): string {
  const names = (isAbsolute(path) ? path : `${process.cwd()}/${path}`).split('/');
  let resolved = '/';
  for (let name = names.shift(), links = 0; name !== undefined; name = names.shift()) {
    resolved = join(resolved, name);
    if (KERNEL_FILE.test(resolved)) return [resolved, ...names].join('/');
    const isFollowed = names.length > 0 || last === 'follow';
    if (!isFollowed || attempt(() => lstatSync(root + resolved, { throwIfNoEntry: false }))?.isSymbolicLink() !== true) continue;
    if (++links > MOST_LINKS) throw Object.assign(new Error(`ELOOP: too many symbolic links in ${path}`), { code: 'ELOOP' });
    const target = readlinkSync(root + resolved);
    names.unshift(...target.split('/'));
    resolved = isAbsolute(target) ? '/' : dirname(resolved);
  }
  return root + resolved + (path.endsWith('/') ? '/' : '');
}

const withoutRoot = <T>(root: string, value: T): T =>
  typeof value === 'string' && value.startsWith(`${root}/`) ? (value.slice(root.length) as T) : value;

function redirectArgument(root: string, given: unknown, kind: Argument | undefined): unknown {
  const path = given instanceof URL ? fileURLToPath(given) : given instanceof Uint8Array ? String(Buffer.from(given)) : given;
  // Such as a file descriptor.
  if (typeof path !== 'string' || path === '') return given;
  return kind === 'text' ? withoutRoot(root, path) : pathInLayer(root, withoutRoot(root, path), kind);
}

/** Gives results and errors the paths that the caller knows. */
function translate(root: string, result: unknown): unknown {
  if (result instanceof Error) result.message = result.message.replaceAll(root, '');
  for (const entry of Array.isArray(result) ? result : [])
    if (entry instanceof fs.Dirent) entry.parentPath = withoutRoot(root, entry.parentPath);
  return withoutRoot(root, result);
}

function redirect(original: Method, kinds: readonly Argument[]): Method {
  const method: Method = function (...args) {
    const root = roots.getStore();
    if (root === undefined || root === '') return original.apply(this, args);
    const toCaller = (result: unknown): unknown => translate(root, result);
    const redirected = args.map((arg, index) => {
      if (typeof arg === 'function') return (...results: unknown[]): unknown => arg(...results.map(toCaller));
      return index < kinds.length ? redirectArgument(root, arg, kinds[index]) : arg;
    });
    try {
      const result = original.apply(this, redirected);
      return result instanceof Promise ? result.then(toCaller, (error) => Promise.reject(toCaller(error))) : toCaller(result);
    } catch (error) {
      throw toCaller(error);
    }
  };
  return Object.defineProperties(method, Object.getOwnPropertyDescriptors(original));
}

let isInstalled = false;

/** Call it before a definition is imported, because packages such as fs-extra keep the functions that they find then. */
export function installFileRedirection(): void {
  if (isInstalled) return;
  isInstalled = true;
  for (const [names, ...kinds] of FUNCTIONS)
    for (const name of names.split(' ').flatMap((each) => [each, `${each}Sync`]))
      for (const owner of [fs, fs.promises]) {
        const original: unknown = Reflect.get(owner, name);
        if (typeof original === 'function') Reflect.set(owner, name, redirect(original as Method, kinds));
      }
  syncBuiltinESMExports();
}

/** Within `work` and all that it starts, paths mean the files below `root`. The empty root means the real files. */
export function withFilesAt<T>(root: string, work: () => T): T {
  if (root !== '') installFileRedirection();
  return roots.run(root, work);
}
