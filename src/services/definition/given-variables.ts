/** The variables with which the services are started, as far as they are known before any service has an address. */

import { delimiter, dirname, join, resolve } from 'node:path';
import { LightconeError, synchronous } from '../../base/core/index.ts';
import { attempt } from '../../base/node/attempt.ts';
import { isFile, isFolder } from '../../base/node/optional-files.ts';
import { variablesOfCopy } from './copy.ts';
import { type DatabaseAddresses, databaseAddressesOf } from './databases/addresses.ts';
import type { CheckedService, NodeAddress, Runner } from './definition.ts';
import { PORT } from './deployment.ts';
import { numbersAsText, readDotenv, readEnvFiles, type Variables } from './env-file.ts';
import { nodeOptionsOf, PLAIN_START, preloadedFilesOf, startFolderOf } from './start-fields.ts';

function evaluateEnv(env: CheckedService['env'], program: CheckedService): Variables {
  if (typeof env !== 'function') return numbersAsText(env);
  const names = program.instances?.map(({ name }) => name) ?? Array.from({ length: program.nodes }, (_, i) => `n${i + 1}`);
  const addressOf = (name = 'n1') => ({ name, host: name, port: PORT, url: `http://${name}:${PORT}`, folder: '/data' });
  // The start of the service reports the error, if the real addresses cause it too.
  return attempt(() => numbersAsText(env(addressOf(names[0]), names.map(addressOf), databaseAddressesOf(program)))) ?? {};
}

/** The first service wins, because clients ask it. A simulated service does not inherit the developer's environment. */
export function givenVariablesOf(program: CheckedService, runner: Runner | undefined): Partial<Variables> {
  const shared = evaluateEnv(program.env, program);
  const services = (program.instances ?? [{ ...program, env: undefined }]).map(({ entry, command = PLAIN_START, env }) => {
    const defined = { ...shared, ...evaluateEnv(env, program) };
    const preloaded = readEnvFiles(preloadedFilesOf(command).filter(isFile), defined);
    const ofNode = nodeOptionsOf(command)
      .flatMap(({ name, value }) => (name.startsWith('--env-file') ? resolve(startFolderOf(entry, command) ?? '.', value ?? '') : []))
      .filter(isFile)
      .map(readDotenv);
    return runner === 'processes'
      ? [...ofNode, process.env, preloaded, variablesOfCopy(program.checkedCopy), defined]
      : [preloaded, ...ofNode, defined];
  });
  return Object.assign({}, ...services.toReversed().flat());
}

/** What the `env` of a definition gives to one instance. */
export function variablesOfEnv(
  env: CheckedService['env'],
  self: NodeAddress,
  all: readonly NodeAddress[],
  databases: DatabaseAddresses,
): Variables {
  if (typeof env !== 'function') return numbersAsText(env);
  try {
    return numbersAsText(synchronous(env(self, all, databases), '`env` of a program'));
  } catch (error) {
    if (error instanceof LightconeError) throw error;
    throw new LightconeError('LC_USAGE', `\`env\` of the definition throws (${String(error)}); its arguments are (self, all, databases)`);
  }
}

/** Puts the `node_modules/.bin` of the folder and of those above it before the path, as npm does. */
export function withProjectTools(path: string | undefined, cwd: string): string {
  const folders = [cwd];
  for (let folder = cwd; folder !== dirname(folder); folder = dirname(folder)) folders.push(dirname(folder));
  const tools = folders.map((folder) => join(folder, 'node_modules', '.bin')).filter(isFolder);
  return [...tools, path ?? '/usr/local/bin:/usr/bin:/bin'].join(delimiter);
}
