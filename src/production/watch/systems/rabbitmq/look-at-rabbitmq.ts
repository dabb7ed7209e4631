/**
 * Asks the management ports of RabbitMQ's nodes which other nodes they see running, and whether an alarm blocks publishers, all at
 * the same time. It only reads. No node leads all the others: the question is whether they see one cluster.
 */

import type { ServerAddress } from '../../../../clusters/adapters/index.ts';
import type { AccessProblem, Answer, Commit, ReportedFault, Silence, View } from '../../polling/view.ts';
import { askJson, askResource, type Json, object } from '../ask-json.ts';
import { isOutage, silenceOf } from '../silence.ts';
import { listed } from '../words.ts';

interface Told {
  readonly node: string;
  /** Its name in Erlang. */
  readonly name: string;
  /** The members as this node knows them, itself included. */
  readonly members: readonly Json[];
  readonly commit: Commit;
  /** Set if it refused to list the members. */
  readonly hidden?: AccessProblem;
}

const isTold = (one: Told | Silence): one is Told => 'name' in one;

/** An alarm on any node blocks the publishers of all. `/api/nodes` shows alarms only while statistics are collected. */
function commitOf(health: Json | string, name: string, members: readonly Json[]): Commit {
  const running = members.filter((member) => member.running === true);
  const own = typeof health === 'string' || !Array.isArray(health.alarms) ? [] : health.alarms.map((alarm) => object(alarm).resource);
  const has = (resource: string, field: string): boolean => own.includes(resource) || running.some((member) => member[field] === true);
  if (has('memory', 'mem_alarm')) return { can: 'no', reason: 'blocks publishers because of a memory alarm' };
  if (has('disk space', 'disk_free_alarm')) return { can: 'no', reason: 'blocks publishers because of a disk alarm' };
  const isClear = object(health).status === 'ok' || running.some((member) => member.name === name && member.mem_alarm === false);
  return isClear ? { can: 'yes' } : { can: 'unknown', reason: 'does not show whether an alarm blocks publishers' };
}

async function lookAt(server: ServerAddress, timeoutMs: number): Promise<Told | Silence> {
  const { node, user = 'USER' } = server;
  const [about, nodes, health] = await Promise.all([
    askResource(server, '/api/overview?columns=node', timeoutMs),
    askResource(server, '/api/nodes?columns=name,running,partitions,mem_alarm,disk_free_alarm,being_drained', timeoutMs),
    askJson(server, '/api/health/checks/local-alarms', timeoutMs),
  ]);
  if (typeof about === 'string') return silenceOf(node, about);
  if (typeof nodes === 'string' && !isOutage(nodes) && about.node !== undefined) {
    const isDenied = nodes === 'HTTP_401' || nodes === 'HTTP_403';
    const grant = isDenied ? `rabbitmqctl set_user_tags ${user} monitoring` : `/api/nodes answers ${nodes}`;
    const name = String(about.node);
    return { node, name, members: [], commit: commitOf(health, name, []), hidden: { problem: 'does not list its members', grant } };
  }
  if (typeof nodes === 'string') return silenceOf(node, nodes);
  if (about.node === undefined || !Array.isArray(nodes)) return silenceOf(node, 'NOT_RABBITMQ');
  const [name, members] = [String(about.node), nodes.map(object)];
  return { node, name, members, commit: commitOf(health, name, members) };
}

const isDrained = ({ name, members }: Told): boolean => members.some((member) => member.name === name && member.being_drained === true);

/** `isAlone`: no other node serves clients. */
function viewOf(own: Told, all: readonly Told[], isAlone: boolean): Answer {
  const { node, name, members, commit, hidden } = own;
  const { partitions: apart } = members.find((member) => member.name === name) ?? {};
  const lost = Array.isArray(apart) ? apart.map(String) : [];
  const lists = (one: Told, other: Told): boolean => one.members.some((member) => member.name === other.name);
  const listing = all.filter((other) => other.hidden === undefined);
  const clusterOf = (one: Told): string => listing.find((other) => lists(one, other) || lists(other, one))?.name ?? one.name;
  const isSeen = (other: string): boolean =>
    !lost.includes(other) && members.some((member) => member.name === other && member.running === true);
  const faults: ReportedFault[] = [];
  // Mnesia reports this when the nodes meet again after both have gone on alone.
  if (lost.length > 0) faults.push({ state: 'contradiction', reason: `is partitioned from ${listed(lost)}, and both sides run on` });
  if (isDrained(own))
    faults.push({ state: isAlone ? 'cannot-write' : 'degraded', reason: 'is in maintenance mode, and serves no clients' });
  return {
    node,
    // A cluster has no id that survives a change of members. Nodes of which neither lists the other belong to different ones.
    cluster: clusterOf(hidden === undefined ? own : (listing[0] ?? all[0] ?? own)),
    instance: name,
    aliases: [name],
    role: 'standby',
    epoch: null,
    position: 0,
    heldBack: null,
    receives: true,
    commit,
    // A node without an answer has a name that nobody knows: it is silent, which says enough.
    hears: Object.fromEntries(
      all.filter((other) => other.name !== name && hidden === undefined).map((other) => [other.node, isSeen(other.name)]),
    ),
    members: members.map((member) => ({ name: String(member.name), live: member.running === true })),
    faults,
    ...(hidden === undefined ? {} : { access: [hidden] }),
  };
}

/** Returns the view of each node, in the order of the addresses. A node that does not answer within `timeoutMs` is silent. */
export async function lookAtRabbitmq(servers: readonly ServerAddress[], timeoutMs: number): Promise<readonly View[]> {
  const all = await Promise.all(servers.map((server) => lookAt(server, timeoutMs)));
  const told = all.filter(isTold);
  const isServing = ({ running, being_drained: drained }: Json): boolean => running === true && drained !== true;
  const noneServes = told.every((one) => isDrained(one) && !one.members.some(isServing));
  return all.map((one) => (isTold(one) ? viewOf(one, told, noneServes) : one));
}
