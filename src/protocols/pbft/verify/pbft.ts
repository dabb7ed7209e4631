/**
 * The definition of PBFT for the simulator, with the key-value machine. It tolerates f Byzantine servers among 3f + 1,
 * and crashes and partitions that leave a quorum. Mutants replace its class.
 */

import {
  type Command,
  checkFields,
  digest,
  type NodeId,
  type OptionFields,
  type Random,
  type Schema,
  type Value,
  Writer,
} from '../../../base/core/index.ts';
import { KeyValue, keyValue } from '../../../base/ordering/index.ts';
import {
  type AnyNode,
  type LyingSpeech,
  PART_FIELDS,
  type Settings,
  type Subject,
  type World,
  withoutLeases,
} from '../../../simulator/index.ts';
import {
  messageNames,
  messageSchema,
  messageTypes,
  mostFaulty,
  Pbft,
  PbftClient,
  type PbftClientConfig,
  type PbftConfig,
  type PbftIndication,
  type PbftMessage,
  pbftProtocol,
  recordSchema,
  Service,
} from '../index.ts';
import { pbftDescription } from './description.ts';
import { drawPbftSettings, pbftConfig, pbftSettings } from './pbft-settings.ts';
import { pbftSpeech } from './pbft-speech.ts';
import { PbftWatch, pbftGoals } from './pbft-watch.ts';

export type PbftClass = new (id: NodeId, peers: readonly NodeId[], config: PbftConfig, machine: KeyValue) => Pbft;
export type PbftClientClass = new (id: NodeId, config: PbftClientConfig) => PbftClient;

export interface PbftParts {
  /** Pbft, or a mutant of it. */
  readonly pbft?: PbftClass;
  /** Its client, or a mutant of it. */
  readonly client?: PbftClientClass;
  /** True: check the protocol's own invariants. False: check only those of every protocol, and the history. */
  readonly invariants?: boolean;
}

/**
 * The goals that PBFT cannot reach: it has one protocol version, and the number of a view determines its leader, so no
 * leader is announced.
 */
const beyond: readonly string[] = ['mixed-versions'];

function digestOf(service: Service): string {
  const w = new Writer();
  service.encode(w);
  return `${service.position}:${digest(w.bytes, w.length)}`;
}

function stateAfter(commands: readonly (Command | null)[], settings: Settings = {}): string {
  const service = new Service(new KeyValue(), pbftSettings(settings).maxSessions);
  for (const command of commands) {
    if (command === null) service.execute(null);
    else service.execute({ client: command.session, timestamp: command.id, op: command.op, bundle: false, proof: null });
  }
  return digestOf(service);
}

/** The maximum number of new keys of one replica. A replica that was offline could not learn more than are kept. */
const MOST_KEYS = 8;

/**
 * Changes the key of one replica, but not after the faults have ended, when old keys expire. A frozen replica would
 * then keep its client waiting.
 */
function drawAdmin(random: Random, { now, plan, servers, crypto }: World): Value | null {
  if (now > plan.durationMs * 1000) return null;
  const node = random.pick(servers);
  const number = crypto.keys.current(node) + 1;
  return number > MOST_KEYS ? null : { type: 'new-key', node, number, key: `key ${number}` };
}

const SUBJECT_FIELDS: OptionFields<PbftParts> = { pbft: { otherNames: ['node'] }, client: 'refuse', ...PART_FIELDS };

export function pbftSubject(parts: PbftParts = {}): Subject {
  checkFields('pbftSubject', parts, SUBJECT_FIELDS);
  const PbftClassOf = parts.pbft ?? Pbft;
  const ClientClass = parts.client ?? PbftClient;
  return {
    name: 'pbft',
    version: 1,
    message: messageSchema as Schema<unknown>,
    messageTypes: { all: messageNames, of: (message) => messageNames[(message as PbftMessage).type] as string },
    record: recordSchema as Schema<unknown>,
    timers: pbftProtocol.timers,
    ...pbftDescription,
    service: keyValue,
    model: 'kv',
    epochs: 'view {}',
    fullSessions: 'refuse',
    tolerates: () => withoutLeases,
    survivesLiars: (nodes) => mostFaulty(nodes),
    speech: pbftSpeech as unknown as LyingSpeech,
    create: (id, peers, settings) => new PbftClassOf(id, peers, pbftConfig(pbftSettings(settings)), new KeyValue()) as unknown as AnyNode,
    client(id, servers, settings, incarnation) {
      const { authentication, readOnly, attemptMs, giveUpMs } = pbftSettings(settings);
      const times = { attemptUs: attemptMs * 1000, giveUpUs: giveUpMs * 1000 };
      return new ClientClass(id, { servers, authentication, readOnly, incarnation, ...times }) as unknown as AnyNode;
    },
    clientsAskAll: true,
    drawSettings: drawPbftSettings,
    drawAdmin,
    keyGraceUs: (settings) => pbftSettings(settings).keyGraceMs * 1000,
    newKey: (told) => ((told as PbftIndication).kind === 'key' ? (told as Extract<PbftIndication, { readonly kind: 'key' }>) : null),
    invariants: (reach, _world, settings) =>
      new PbftWatch(reach, parts.invariants ?? true, pbftSettings(settings).authentication === 'channel'),
    watches: (message) => (message as PbftMessage).type === messageTypes.state,
    stateDigest: (node) => digestOf((node as unknown as Pbft).service),
    stateAfter,
    mayStall: (world, _beliefs, core) =>
      core.length < world.servers.length - mostFaulty(world.servers.length) ? 'more than f servers lie or are out of reach' : null,
    goals: pbftGoals,
    beyond,
  };
}
