/** Each process has its own working directory. It starts with that of the real process, unless its definition names one. */
import fs from 'node:fs';
import { constants } from 'node:os';
import { resolve } from 'node:path';
import util from 'node:util';
import type { Life } from '../process/life.ts';
import { whileSimulated } from '../process/replace.ts';

const directories = new WeakMap<Life, string>();
const realDirectory = process.cwd.bind(process);

export const workingDirectoryOf = (life: Life): string => directories.get(life.process) ?? realDirectory();

export const setWorkingDirectory = (life: Life, path: string): void => void directories.set(life.process, path);

function changeDirectory(life: Life, target: string): void {
  const from = workingDirectoryOf(life);
  const path = resolve(from, target);
  const found = fs.statSync(path, { throwIfNoEntry: false });
  if (found?.isDirectory() === true) return setWorkingDirectory(life, fs.realpathSync(path));
  const code = found === undefined ? 'ENOENT' : 'ENOTDIR';
  const errno = -constants.errno[code];
  const message = `${code}: ${util.getSystemErrorMessage(errno)}, chdir '${from}' -> '${target}'`;
  throw Object.assign(new Error(message), { errno, code, syscall: 'chdir', path: from, dest: target });
}

export function simulateWorkingDirectory(): void {
  whileSimulated(process, 'cwd', workingDirectoryOf);
  whileSimulated(process, 'chdir', (life, [target]) => changeDirectory(life, target as string));
}
