/** Checks the `replicas` of a program. */
import type { OptionFields } from '../../../base/core/index.ts';
import { type ReplicaRunner, STORES } from '../../stores/index.ts';
import { checkDefinitionFields, namedIn, refuseDefinition } from '../deployment.ts';
import type { DatabaseName } from './kinds.ts';
import type { ClusterLayout, ReplicaOptions } from './layout.ts';

const MOST_REPLICAS = 4;
const MOST_SENTINELS = 5;
const REPLICA_FIELDS: OptionFields<ReplicaOptions> = { count: 'refuse', synchronous: 'refuse', sentinels: 'refuse' };

const numbered = (name: string, count: number): readonly string[] => Array.from({ length: count }, (_, i) => `${name}-${i + 1}`);

/** Null: it has no replicas. */
function checkedLayout(database: DatabaseName, given: unknown, source: string, runner: ReplicaRunner): ClusterLayout | null {
  const path = `replicas.${database}`;
  const { replicas } = STORES[database];
  if (replicas === undefined || (runner === 'simulator' && !replicas.runners.includes(runner)))
    return refuseDefinition(source, `\`${path}\` cannot be set: replicas of ${database} are not simulated`);
  const isObject = typeof given === 'object' && given !== null && !Array.isArray(given);
  const options = (isObject ? given : { count: given }) as { readonly [field: string]: unknown };
  checkDefinitionFields(source, path, options, REPLICA_FIELDS);
  const wholeNumber = (field: string, value: unknown, most: number): number =>
    Number.isInteger(value) && (value as number) >= 0 && (value as number) <= most
      ? (value as number)
      : refuseDefinition(source, `\`${isObject ? `${path}.${field}` : path}\` must be 0 to ${most}, not ${JSON.stringify(value)}`);
  const { count: givenCount = 1, synchronous: waits = false, sentinels: givenSentinels = 0 } = options;
  const count = wholeNumber('count', givenCount, MOST_REPLICAS);
  const synchronous = wholeNumber('synchronous', typeof waits === 'boolean' ? Number(waits) : waits, count);
  const sentinels = wholeNumber('sentinels', givenSentinels, count === 0 ? 0 : MOST_SENTINELS);
  const instead = replicas.insteadOfSynchronous;
  if (synchronous > 0 && instead !== undefined)
    refuseDefinition(source, `\`${path}.synchronous\` cannot be set, because ${database} has no such replication: ${instead}`);
  if (sentinels > 0 && database !== 'redis') refuseDefinition(source, `\`${path}.sentinels\` cannot be set: only redis has Sentinels`);
  if (count === 0) return null;
  return { database, members: numbered(database, count + 1), sentinels: numbered(`${database}-sentinel`, sentinels), synchronous };
}

/** Throws LC_USAGE. */
export function checkedClusters(
  replicas: unknown,
  available: readonly DatabaseName[],
  source: string,
  runner: ReplicaRunner,
): readonly ClusterLayout[] {
  return namedIn(replicas, 'replicas', source).flatMap(([name, given]) => {
    if (given === undefined) return [];
    const database = available.find((each) => each === name);
    if (database === undefined) return refuseDefinition(source, `\`replicas\` has ${JSON.stringify(name)}, which \`databases\` lacks`);
    return checkedLayout(database, given, source, runner) ?? [];
  });
}
