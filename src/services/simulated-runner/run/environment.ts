/** The environment variables of an instance. */
import { type NodeId, synchronous } from '../../../base/core/index.ts';
import { type DatabaseAddresses, databaseAddressesOf, databaseVariables } from '../../definition/databases/addresses.ts';
import type { CheckedService, NodeAddress } from '../../definition/definition.ts';
import { PORT } from '../../definition/deployment.ts';
import { numbersAsText, type Variables } from '../../definition/env-file.ts';
import { DATA_FOLDER, HOME_FOLDER } from '../runtime/disk/disk.ts';
import { instancesOf, urlOfInstance } from './start-command.ts';

/** Packages take these for granted. The path has no program, because a search of the real machine's would differ between machines. */
export const CONTAINER_VARIABLES = { HOME: HOME_FOLDER, PATH: '/lightcone/bin' };

/** What the `env` of a definition gives to one instance. */
export function variablesOfEnv(
  env: CheckedService['env'],
  self: NodeAddress,
  all: readonly NodeAddress[],
  databases: DatabaseAddresses,
): Variables {
  return numbersAsText(typeof env === 'function' ? synchronous(env(self, all, databases), '`env` of a program') : env);
}

/** The environment of one of `services` instances. */
export function environmentOf(program: CheckedService, id: NodeId, services: number): { readonly [name: string]: string } {
  const instances = instancesOf(program, services);
  const all = instances.map((one) => ({
    name: one.name,
    host: one.name,
    port: one.port ?? PORT,
    url: urlOfInstance(one),
    folder: DATA_FOLDER,
  }));
  const self = all[id - 1] as NodeAddress;
  const databaseAddresses = databaseAddressesOf(program);
  const [shared, own] = [program.env, instances[id - 1]?.env].map((env) => variablesOfEnv(env, self, all, databaseAddresses));
  const usual = { HOSTNAME: self.name, PORT: String(self.port), DATA_DIR: self.folder };
  return { ...usual, ...databaseVariables(program.databases, databaseAddresses), ...shared, ...own };
}
