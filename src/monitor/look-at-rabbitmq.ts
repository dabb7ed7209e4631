/**
 * Asks the management ports of RabbitMQ's nodes which other nodes they see running, and whether an alarm blocks publishers, all at
 * the same time. It only reads. No node leads all the others: the question is whether they see one cluster.
 */
import { askJson, type Json, object } from './ask-json.ts';
import type { ServerAddress } from './server-address.ts';
import { silenceOf } from './silence.ts';
import type { Answer, Commit, ReportedFault, Silence, View } from './view.ts';
import { listed } from './words.ts';

interface Told {
  readonly node: string;
  /** Its name in Erlang. */
  readonly name: string;
  /** The members as this node knows them, itself included. */
  readonly members: readonly Json[];
  readonly commit: Commit;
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
    askJson(server, '/api/overview?columns=node', timeoutMs),
    askJson(server, '/api/nodes?columns=name,running,partitions,mem_alarm,disk_free_alarm,being_drained', timeoutMs),
    askJson(server, '/api/health/checks/local-alarms', timeoutMs),
  ]);
  if (typeof about === 'string') return silenceOf(node, about);
  if (nodes === 'HTTP_401' || nodes === 'HTTP_403')
    return { ...silenceOf(node, 'HTTP_403'), grant: `rabbitmqctl set_user_tags ${user} monitoring` };
  if (typeof nodes === 'string') return silenceOf(node, nodes);
  if (about.node === undefined || !Array.isArray(nodes)) return silenceOf(node, 'NOT_RABBITMQ');
  const [name, members] = [String(about.node), nodes.map(object)];
  return { node, name, members, commit: commitOf(health, name, members) };
}

function viewOf(own: Told, all: readonly Told[]): Answer {
  const { node, name, members, commit } = own;
  const { partitions: apart, being_drained: isDrained } = members.find((member) => member.name === name) ?? {};
  const lost = Array.isArray(apart) ? apart.map(String) : [];
  const lists = (one: Told, other: Told): boolean => one.members.some((member) => member.name === other.name);
  const isSeen = (other: string): boolean =>
    !lost.includes(other) && members.some((member) => member.name === other && member.running === true);
  const faults: ReportedFault[] = [];
  // Mnesia reports this when the nodes meet again after both have gone on alone.
  if (lost.length > 0) faults.push({ state: 'contradiction', reason: `is partitioned from ${listed(lost)}, and both sides run on` });
  if (isDrained === true) faults.push({ state: 'degraded', reason: 'is in maintenance mode, and serves no clients' });
  return {
    node,
    // A cluster has no id that survives a change of members. Nodes of which neither lists the other belong to different ones.
    cluster: all.find((other) => lists(own, other) || lists(other, own))?.name ?? name,
    instance: name,
    aliases: [name],
    role: 'standby',
    epoch: null,
    position: 0,
    heldBack: null,
    receives: true,
    commit,
    // A node without an answer has a name that nobody knows: it is silent, which says enough.
    hears: Object.fromEntries(all.filter((other) => other.name !== name).map((other) => [other.node, isSeen(other.name)])),
    members: members.map((member) => ({ name: String(member.name), live: member.running === true })),
    faults,
  };
}

/** Returns the view of each node, in the order of the addresses. A node that does not answer within `timeoutMs` is silent. */
export async function lookAtRabbitmq(servers: readonly ServerAddress[], timeoutMs: number): Promise<readonly View[]> {
  const all = await Promise.all(servers.map((server) => lookAt(server, timeoutMs)));
  return all.map((one) => (isTold(one) ? viewOf(one, all.filter(isTold)) : one));
}
