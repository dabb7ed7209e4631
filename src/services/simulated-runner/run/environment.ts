/** The environment variables of an instance. */
import type { NodeId } from '../../../base/core/index.ts';
import type { CheckedService, NodeAddress } from '../../definition/index.ts';
import { databaseAddressesOf, databaseVariables, PORT, variablesOfEnv } from '../../definition/index.ts';
import { DATA_FOLDER, HOME_FOLDER } from '../runtime/disk/disk.ts';
import { instancesOf, urlOfInstance } from './start-command.ts';

/** Packages take these for granted. The path has no program, because a search of the real machine's would differ between machines. */
export const CONTAINER_VARIABLES = { HOME: HOME_FOLDER, PATH: '/lightcone/bin' };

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
