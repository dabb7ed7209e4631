/** The section `clusters`: the servers that are asked, and where their password is. */
import { readDocument } from '../../../base/node/yaml-document.ts';
import { canarySystems } from '../../../clusters/adapters/index.ts';
import type { JsonSchema, Validator } from '../../../verdicts/scenario/index.ts';
import { latencyOf, parsePlan } from '../../plan/index.ts';
import { type CanaryAccess, canaryAccess } from '../canary/canary-access.ts';
import type { JsonFields } from '../systems/json/look-at-json.ts';
import { clientServersSchema } from '../systems/nats/client-servers.ts';
import type { StatusTable } from '../systems/postgres/status-table.ts';
import { systemAt, watchedSystems } from '../systems/table.ts';
import type { Look, SystemDefinition, WatchedSystem } from '../systems/watched-system.ts';
import { placed } from './placed.ts';
import { type Secrets, secretFields, secretOf, text } from './secret.ts';
import { type TlsInput, tlsSchema, tlsSettingsOf } from './tls.ts';

interface ClusterInput {
  readonly servers: readonly string[];
  readonly passwordFile?: string;
  readonly passwordVariable?: string;
  readonly sentinelPasswordFile?: string;
  readonly sentinelPasswordVariable?: string;
  readonly discover?: boolean;
  readonly discoverAs?: string;
  readonly tls?: TlsInput;
  readonly compareEveryMs?: number;
  readonly answer?: JsonFields;
  readonly canary?: boolean;
  readonly clientServers?: readonly string[];
  readonly plan?: string;
  readonly statusTable?: boolean;
}
export type ClustersInput = { readonly [name: string]: ClusterInput };

const answerSchema: JsonSchema = {
  type: 'object',
  description: 'for json://HOST:PORT: where a server of your own says in JSON whether it leads; a field within another as `state.term`',
  properties: {
    path: text('what is asked for, such as /health'),
    role: text('the field that says whether the server leads'),
    leads: { type: 'array', minItems: 1, description: 'the values of that field that mean that it does, such as leader or true' },
    epoch: text('the field that grows with each change of the lead'),
    position: {
      type: 'array',
      items: text('a field'),
      description: 'fields that say how far the server has written; the first that is there counts',
    },
    cluster: text('the field that is the same for all servers of a cluster'),
    instance: text('the field that differs for each server'),
  },
  required: ['path', 'role', 'leads'],
  additionalProperties: false,
};

export const clustersSchema: JsonSchema = {
  type: 'object',
  description: 'the clusters by name; nothing else is contacted, unless `discover` allows it',
  additionalProperties: {
    type: 'object',
    description: 'a cluster',
    properties: {
      servers: {
        type: 'array',
        description: 'the address of every server, such as postgres://USER@HOST:PORT, without a password',
        minItems: 1,
        maxItems: 1000,
        items: text('an address'),
      },
      ...secretFields('password', 'the password'),
      ...secretFields('sentinelPassword', 'the password of the Redis Sentinels, if it differs'),
      discover: {
        type: 'boolean',
        default: false,
        description:
          'redis: whether the servers that Sentinels or the nodes of a Redis Cluster name are contacted too, with the same password',
      },
      discoverAs: text('redis: the user for discovered servers; default: that of the first `redis://` address'),
      tls: tlsSchema,
      compareEveryMs: {
        type: 'integer',
        minimum: 1000,
        maximum: 86_400_000,
        description: 'etcd: the interval at which the data of the members are compared; each comparison reads all data; default: never',
      },
      answer: answerSchema,
      canary: {
        type: 'boolean',
        default: false,
        description: `whether numbers may be written below the name \`lightcone\` and read through every server (${canarySystems.join(', ')})`,
      },
      clientServers: clientServersSchema,
      statusTable: {
        type: 'boolean',
        default: false,
        description: 'postgres: whether a table `cluster_status` with what was seen is kept at each primary',
      },
      plan: text('the plan of the cluster (`lightcone plan`), with which writes of the canary are compared'),
    },
    required: ['servers'],
    additionalProperties: false,
  },
};

export interface WatchedCluster {
  readonly name: string;
  readonly system: WatchedSystem;
  readonly look: Look;
  /** Ends the connections that `look` keeps open. */
  readonly close?: () => Promise<void>;
  /** Null: nothing may be written. */
  readonly canary: CanaryAccess | null;
  readonly statusTable?: StatusTable;
  /** The median latency of a write according to the plan. */
  readonly plannedWriteMs?: number;
}

/** Throws LC_PLAN and LC_FILE. */
function plannedWriteMs(file: string, { textOf }: Secrets): number {
  const plan = readDocument(textOf(file), file, { code: 'LC_PLAN', name: 'plan' }, (value, source) => parsePlan(value, source, textOf));
  return latencyOf(plan).meanWriteMs;
}

interface Context {
  /** The name of the configuration. */
  readonly source: string;
  readonly secrets: Secrets;
  readonly timeoutMs: number;
  readonly validator: Validator;
}

/** The systems that have a feature, for messages. */
const systemsWith = (feature: keyof SystemDefinition): string =>
  watchedSystems.flatMap((system) => (system[feature] === undefined ? [] : [system.title])).join(' and ');

/** Throws LC_USAGE for an address, and the validator's error for anything else. */
export function clusterOf(name: string, input: ClusterInput, { source, secrets, timeoutMs, validator }: Context): WatchedCluster {
  const access = {
    environment: secrets.environment,
    password: secretOf('password', { ...input }, `clusters.${name}`, secrets, validator),
    sentinelPassword: secretOf('sentinelPassword', { ...input }, `clusters.${name}`, secrets, validator),
    discover: input.discover,
    discoverAs: input.discoverAs,
    textOf: secrets.textOf,
    tls: input.tls === undefined ? undefined : tlsSettingsOf(input.tls, source, `clusters.${name}.tls`, secrets, validator),
    compareEveryMs: input.compareEveryMs,
    answer: input.answer,
  };
  const system = systemAt(input.servers);
  for (const field of ['sentinelPasswordFile', 'sentinelPasswordVariable', 'discover', 'discoverAs'] as const)
    if (system.discovers !== true && (input[field] ?? false) !== false)
      validator.refuse(`clusters.${name}.${field}`, `must be absent: it is for ${systemsWith('discovers')} only`, input[field]);
  const hasClientPorts = system.clientServers !== undefined && input.canary === true;
  const forCanary = `it is for a canary in ${systemsWith('clientServers')} only`;
  const isPlain = input.tls?.plainMonitoring === true;
  if (!hasClientPorts && input.clientServers !== undefined)
    validator.refuse(`clusters.${name}.clientServers`, `must be absent: ${forCanary}`, input.clientServers);
  if (!hasClientPorts && isPlain) validator.refuse(`clusters.${name}.tls.plainMonitoring`, `must be false: ${forCanary}`, true);
  const { servers, ...asking } = system.asking(input.servers, isPlain ? { ...access, tls: undefined } : access);
  if (input.compareEveryMs !== undefined && system.comparesData !== true)
    validator.refuse(
      `clusters.${name}.compareEveryMs`,
      `must be absent: only the data of ${systemsWith('comparesData')} can be compared`,
      input.compareEveryMs,
    );
  if (input.statusTable === true && system.statusTable === undefined)
    validator.refuse(`clusters.${name}.statusTable`, `must be false: it is for ${systemsWith('statusTable')} only`, true);
  const statusTable =
    input.statusTable === true && system.statusTable !== undefined ? { statusTable: system.statusTable(servers, timeoutMs) } : {};
  if (input.canary !== true) {
    if (input.plan !== undefined) validator.refuse(`clusters.${name}.plan`, 'needs `canary: true`, which measures writes', input.plan);
    return { name, system, ...asking, canary: null, ...statusTable };
  }
  if (!canarySystems.includes(system.name))
    validator.refuse(`clusters.${name}.canary`, `must be false: there are canaries for ${canarySystems.join(', ')} only`, input.canary);
  const planned = input.plan === undefined ? {} : { plannedWriteMs: plannedWriteMs(input.plan, secrets) };
  const written =
    placed(source, `clusters.${name}.clientServers`, () => system.clientServers?.(input.clientServers ?? [], servers, access)) ?? servers;
  return { name, system, ...asking, canary: canaryAccess(system.name, written, timeoutMs), ...statusTable, ...planned };
}
