/** What `node` does with the command that starts an instance: working directory, env files, preloads, and then the entry. */

import { realpathSync } from 'node:fs';
import { join } from 'node:path';
import type { CheckedService } from '../../definition/index.ts';
import { type Instance, PLAIN_START, PORT, preloadedFilesOf, readEnvFiles, startFolderOf } from '../../definition/index.ts';
import { refuseFatalDenial } from '../runtime/container/denials.ts';
import { setWorkingDirectory, workingDirectoryOf } from '../runtime/container/working-directory.ts';
import { fileSystemOf } from '../runtime/disk/file-system.ts';
import { type Life, outside } from '../runtime/process/life.ts';
import { setArguments } from '../runtime/process/process.ts';
import { launch, loadEnvFiles } from '../runtime/start/launch.ts';

/** The first `count` instances of a program. */
export const instancesOf = ({ instances, entry, command, port = PORT }: CheckedService, count: number): readonly Instance[] =>
  instances?.slice(0, count) ??
  Array.from({ length: count }, (_, i) => ({ name: `n${i + 1}`, service: null, entry, command, port, env: undefined }));

export const urlOfInstance = ({ name, port }: Instance): string => `http://${name}:${port ?? PORT}`;

/** Gives the running process the working directory and the env files of an instance. The `setup` gets them too. */
export function prepareEnvironment(life: Life, { entry, command = PLAIN_START }: Instance): void {
  const folder = outside(() => startFolderOf(entry, command));
  if (folder !== null) setWorkingDirectory(life, folder);
  const { envFile } = command;
  if (envFile !== undefined) fileSystemOf(life).files.alias(join(workingDirectoryOf(life), '.env'), envFile);
  loadEnvFiles(command.execArgv);
  const variables = outside(() => readEnvFiles(preloadedFilesOf(command), life.env));
  for (const [name, value] of Object.entries(variables)) process.env[name] ??= value;
}

function start(life: Life, instance: Instance): Promise<unknown> {
  const { entry, command = PLAIN_START } = instance;
  try {
    setArguments(life, command);
    prepareEnvironment(life, instance);
  } catch (error) {
    return Promise.reject(error);
  }
  return launch(life, command.execArgv, entry.href);
}

/** Resolves when the entry has run to its end. */
export function runStartCommand(life: Life, instance: Instance): Promise<unknown> {
  life.main = outside(() => realpathSync(instance.entry));
  return start(life, instance).catch((error: unknown) => {
    refuseFatalDenial(life, error);
    throw error;
  });
}
