/** Lets code in Lightcone's own process see the files of a layer. The functions of `node:fs` then get paths below the layer's root. */

import { AsyncLocalStorage } from 'node:async_hooks';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { callbackify } from 'node:util';
import { attempt } from '../../../base/node/attempt.ts';

/** `follow`: a link at the end of the path is followed. `entry`: the link itself is meant. `text`: the argument is no path to open. */
type Argument = 'follow' | 'entry' | 'text';
type Method = (this: unknown, ...args: unknown[]) => unknown;
type Replacement = (root: string, args: unknown[], original: Method) => unknown;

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
  for (const entry of Array.isArray(result) ? result : [result])
    if (entry instanceof fs.Dirent) entry.parentPath = withoutRoot(root, entry.parentPath);
  return withoutRoot(root, result);
}

/** Within `withFilesAt`, `replacement` is called in the place of the function, if this version of Node.js has that. */
function replace(owner: object, name: string, replacement: Replacement): void {
  const original = Reflect.get(owner, name) as Method | undefined;
  if (original === undefined) return;
  const method: Method = function (...args) {
    const root = roots.getStore();
    return root === undefined || root === '' ? original.apply(this, args) : replacement(root, args, original.bind(this));
  };
  Reflect.set(owner, name, Object.defineProperties(method, Object.getOwnPropertyDescriptors(original)));
}

function withPaths(kinds: readonly Argument[]): Replacement {
  return (root, args, original) => {
    const toCaller = (result: unknown): unknown => translate(root, result);
    const redirected = args.map((arg, index) => {
      if (typeof arg === 'function') return (...results: unknown[]): unknown => arg(...results.map(toCaller));
      return index < kinds.length ? redirectArgument(root, arg, kinds[index]) : arg;
    });
    try {
      const result = original(...redirected);
      return result instanceof Promise ? result.then(toCaller, (error) => Promise.reject(toCaller(error))) : toCaller(result);
    } catch (error) {
      throw toCaller(error);
    }
  };
}

/** The native code of `cpSync` would follow a link within the destination to a real file, so such an entry gets a call of its own. */
const copyWithinLayer: Replacement = (root, [source, destination, given], original) => {
  const options = Object(given) as fs.CopySyncOptions;
  const filter = (from: string, to: string): boolean => {
    if (options.filter !== undefined && !options.filter(withoutRoot(root, from), withoutRoot(root, to))) return false;
    const copiesLink = lstatSync(from).isSymbolicLink() && options.dereference !== true;
    if (copiesLink || redirectArgument(root, to, 'follow') === to) return true;
    fs.cpSync(from, to, options);
    return false;
  };
  return original(source, destination, { ...options, filter });
};

function redirectRealPaths(): void {
  const find: Replacement = (root, [path]) => {
    const found = String(redirectArgument(root, path || '.', 'follow'));
    fs.statSync(found);
    return resolve(withoutRoot(root, found));
  };
  const findLater = async (...call: Parameters<Replacement>): Promise<unknown> => find(...call);
  const findAndCallBack: Replacement = (root, args, original) => callbackify(findLater)(root, args, original, args.at(-1) as Method);
  replace(fs.promises, 'realpath', findLater);
  for (const [name, replacement] of [
    ['realpathSync', find],
    ['realpath', findAndCallBack],
  ] as const) {
    replace(fs[name], 'native', replacement);
    replace(fs, name, replacement);
  }
}

let isInstalled = false;

/** Call it before a definition is imported, because packages such as fs-extra keep the functions that they find then. */
export function installFileRedirection(): void {
  if (isInstalled) return;
  isInstalled = true;
  for (const [names, ...kinds] of FUNCTIONS)
    for (const name of names.split(' ').flatMap((each) => [each, `${each}Sync`]))
      for (const owner of [fs, fs.promises]) replace(owner, name, withPaths(kinds));
  replace(fs, 'cpSync', copyWithinLayer);
  replace(process, 'loadEnvFile', (root, [path = '.env'], original) => withPaths(['follow'])(root, [path], original));
  redirectRealPaths();
  syncBuiltinESMExports();
}

/** Within `work` and all that it starts, paths mean the files below `root`. The empty root means the real files. */
export function withFilesAt<T>(root: string, work: () => T): T {
  if (root !== '') installFileRedirection();
  return roots.run(root, work);
}
