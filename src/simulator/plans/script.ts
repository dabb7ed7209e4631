/** Scripted operations: each has a name, a time and the server that its client asks. */
import { LightconeError, type NodeId, type Value } from '../../base/core/index.ts';
import type { ScriptedOperation } from '../../verdicts/scenario/index.ts';
import type { Action, Subject } from '../definition/subject.ts';
import { faultUs } from '../faults/link-faults.ts';
import { namesOf } from '../world/names.ts';
import type { Plan, PlannedOperation } from './plan.ts';

/** The number of operations that can be open at one server. Further ones wait. */
const CLIENTS_PER_SERVER = 3;

const registerOperations: readonly string[] = ['read', 'write'];

export const actionOf = ({ actions }: Pick<Subject, 'actions'>, name: string): Action | undefined =>
  actions !== undefined && Object.hasOwn(actions, name) ? actions[name] : undefined;

/** The names that a script may use: the protocol's `actions`, or else `read` and `write`. */
export const operationNames = ({ actions }: Pick<Subject, 'actions'>): readonly string[] =>
  actions === undefined ? registerOperations : Object.keys(actions);

function plannedOperation(subject: Subject, servers: readonly string[], scripted: ScriptedOperation, index: number): PlannedOperation {
  const { atMs, node, f, key, value } = scripted;
  const refuse = (field: string, must: string, found: unknown): never => {
    const path = `script[${index}].${field}`;
    throw new LightconeError('LC_SCENARIO', `\`${path}\` must be ${must}, not ${JSON.stringify(found) ?? 'absent'}`, { path });
  };
  const via: NodeId = servers.indexOf(node) + 1;
  if (via === 0) refuse('node', `one of ${servers.join(', ')}`, node);
  const names = operationNames(subject);
  if (!names.includes(f)) refuse('f', `an operation of ${subject.name} (${names.join(', ')})`, f);
  const common = { atUs: faultUs(atMs), client: via - 1, via, expected: null };
  const action = actionOf(subject, f);
  if (action !== undefined) {
    for (const [field, given] of [['key', key] as const, ['value', value] as const]) {
      const type = action.takes?.[field];
      if (typeof given !== (type ?? 'undefined')) refuse(field, type === undefined ? `absent for ${f}` : `a ${type} for ${f}`, given);
    }
    const op = { f, ...(key === undefined ? {} : { key }), ...(value === undefined ? {} : { value }) };
    return { ...common, f: 'call', key: 0, value: 0, op: op as Value };
  }
  if (key !== undefined && typeof key !== 'number') refuse('key', 'a number', key);
  if (f === 'write' && typeof value !== 'number') refuse('value', 'a number', value);
  return { ...common, f: f as 'read' | 'write', key: Number(key ?? 0), value: f === 'write' ? Number(value) : 0 };
}

/**
 * The plan with exactly the operations of `script`, and with clients at every server.
 * @throws LC_SCENARIO for an operation that the protocol does not have
 */
export function withScript(subject: Subject, plan: Plan, script: readonly ScriptedOperation[]): Plan {
  const servers = namesOf(plan).slice(0, plan.nodes - (plan.backends?.length ?? 0));
  const planned = script.map((each, i) => plannedOperation(subject, servers, each, i)).sort((a, b) => a.atUs - b.atUs);
  const { kind: _, ...workload } = plan.workload;
  const clients = servers.length * CLIENTS_PER_SERVER;
  const ways = plan.distances?.servers;
  return {
    ...plan,
    ...(ways && { distances: { servers: ways, clients: Array.from({ length: clients }, (_, i) => ways[i % servers.length] ?? []) } }),
    clients,
    clientsAtServers: true,
    settings: { ...subject.pinnedSettings, ...plan.settings },
    workload: { ...workload, placement: 'pinned', operations: planned.length, planned },
  };
}
