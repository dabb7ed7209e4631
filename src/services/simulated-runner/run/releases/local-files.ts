/** The files that belong to the machine and are in no commit, such as `.env` and keys. The previous release gets those of the working tree. */
import { existsSync, lstatSync, mkdirSync, readFileSync, realpathSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { basename, dirname, relative } from 'node:path';
import { isFile, isFolder } from '../../../../base/node/optional-files.ts';
import { ENV_FILE, envFilesAround } from '../../../definition/index.ts';
import { filesIn } from './files.ts';
import { isTracked, untrackedIn } from './git.ts';
import { LOCK_FILES } from './packages/packages.ts';
import { withoutDatabases } from './packages/tools.ts';
import { type Folders, isInPackages, isInside, previousPathOf } from './paths.ts';

const SETTINGS_FILE = /\.(json5?|ya?ml|toml|ini|conf|pem|key|crt|cert|pub|p8|p12|pfx)$|^\.npmrc$/;
const SETTINGS_FOLDER = /^\.?(certs?|certificates|config|credentials|env|keys|secrets|ssl)$/;
/** Such as `config/config.js`. With a source beside it, it is built code. */
const SETTINGS_CODE = /(^|\/)(config\/[\w.-]+|(config|secrets?|credentials|keys)(\.local)?)\.[cm]?js$/;

const isEnvFile = (path: string): boolean => ENV_FILE.test(basename(path));

function isSettingsFile(path: string): boolean {
  if (SETTINGS_CODE.test(path)) return !existsSync(path.replace(/js$/, 'ts'));
  return isEnvFile(path) || (SETTINGS_FILE.test(basename(path)) && !LOCK_FILES.includes(basename(path)));
}

/** A file that is only untracked may be new code or a new migration, so of those only env files count. `homes`: where the services are. */
export function localFilesOf(current: string, homes: readonly string[]): readonly string[] {
  // Git names no files in a folder that is wholly untracked, or outside a repository.
  const nearby = [...new Set(homes.flatMap(envFilesAround))].filter((path) => isInside(current, path) && !isTracked(current, path));
  const ignored = untrackedIn(current, 'ignored').flatMap((path) =>
    isFolder(path) && SETTINGS_FOLDER.test(basename(path)) ? filesIn(path).map((file) => file.path) : [path],
  );
  const files = [...nearby, ...ignored.filter(isSettingsFile), ...untrackedIn(current, 'not-ignored').filter(isEnvFile)];
  return [...new Set(files)].filter((path) => !isInPackages(path) && isFile(path));
}

/** Those that the previous release lacks, although it has their place. */
export function missingLocalFiles(folders: Folders, files: readonly string[]): readonly string[] {
  return files.filter((path) => {
    const target = previousPathOf(folders, path);
    const place = SETTINGS_FOLDER.test(basename(dirname(target))) ? dirname(dirname(target)) : dirname(target);
    return lstatSync(target, { throwIfNoEntry: false }) === undefined && isFolder(place);
  });
}

/** Links keep secrets out of the cache, and follow later edits. Returns the files that are linked, from the root of the tree. */
export function linkLocalFiles(folders: Folders, files: readonly string[]): readonly string[] {
  for (const path of missingLocalFiles(folders, files)) {
    const target = previousPathOf(folders, path);
    mkdirSync(dirname(target), { recursive: true });
    try {
      symlinkSync(path, target);
    } catch (error) {
      // Another thread or process was faster.
      if ((error as NodeJS.ErrnoException).code !== 'EEXIST') throw error;
    }
  }
  const isLinked = (path: string): boolean => {
    const target = previousPathOf(folders, path);
    return target !== path && existsSync(target) && realpathSync(target) === realpathSync(path);
  };
  return files.filter(isLinked).map((path) => relative(folders.current, path));
}

/** An install or a build gets copies, because through a link it could write to the working tree. A copy that it has changed stays. */
export function withLocalFiles<T>(folders: Folders, files: readonly string[], work: () => T): T {
  const copies = missingLocalFiles(folders, files).map((path) => {
    const target = previousPathOf(folders, path);
    const content = isEnvFile(path) ? Buffer.from(withoutDatabases(readFileSync(path, 'utf8'))) : readFileSync(path);
    mkdirSync(dirname(target), { recursive: true });
    writeFileSync(target, content, { mode: 0o600 });
    return { target, content };
  });
  const result = work();
  for (const { target, content } of copies)
    if (isFile(target) && (isEnvFile(target) || readFileSync(target).equals(content))) rmSync(target);
  return result;
}
