/** The services of a definition, with the entries that they have in each release. */
import { dirname, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type CheckedOperations, PLAIN_START, refuseDefinition, type StartCommand, startFolderOf } from '../../../definition/index.ts';
import { ancestorsOf, type Folders, isInPackages, previousPathOf, realPathOf } from './paths.ts';

export interface Service {
  /** Null in a program with one `entry`. */
  readonly name: string | null;
  /** In the working tree. */
  readonly entry: string;
  /** What `upgradeFrom.entry` gives for it. */
  readonly previousEntry: string | undefined;
  readonly command: StartCommand;
  /** Null: it starts in the working directory of the real process. */
  readonly startFolder: string | null;
}

export type Services = readonly [Service, ...Service[]];

/** Throws LC_USAGE if `upgradeFrom.entry` does not fit the services. */
export function servicesOf(program: CheckedOperations, source: string): Services {
  const { entry: given = {} } = program.upgrade;
  const instances = program.instances ?? [{ service: null, entry: program.entry, command: program.command }];
  const names = [...new Set(instances.map(({ service }) => service))];
  if (typeof given === 'string' && names.length > 1)
    refuseDefinition(source, `\`upgradeFrom.entry\` must give the entries by name, such as { ${names[0]}: ${JSON.stringify(given)} }`);
  const unknown = typeof given === 'string' ? undefined : Object.keys(given).find((name) => !names.includes(name));
  if (unknown !== undefined) {
    const advice = names[0] === null ? 'without `services` it is one path' : `there are: ${names.join(', ')}`;
    refuseDefinition(source, `\`upgradeFrom.entry\` names ${JSON.stringify(unknown)}, which is no service; ${advice}`);
  }
  const firstInstances = instances.filter(({ service }, i) => service !== instances[i - 1]?.service);
  const services = firstInstances.map(({ service, entry, command = PLAIN_START }) => ({
    name: service,
    entry: realPathOf(fileURLToPath(entry)),
    previousEntry: typeof given === 'string' ? given : new Map(Object.entries(given)).get(service ?? ''),
    command,
    startFolder: startFolderOf(entry, command),
  }));
  return services as unknown as Services;
}

export const previousEntryOf = ({ entry, previousEntry }: Service, folders: Folders): string =>
  previousEntry === undefined ? previousPathOf(folders, entry) : resolve(folders.previous, previousEntry);

/** The folder of the entry. If the entry is a package's, the folder of the project that has installed it. */
export const homeOf = ({ entry }: Service): string => ancestorsOf(dirname(entry)).find((folder) => !isInPackages(folder)) as string;
