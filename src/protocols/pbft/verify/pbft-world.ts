/**
 * A small world of PBFT, or of a mutant, for the explorer. Its settings keep the number of states small and the paths to
 * bugs short.
 */
import { checkFields, guardedFields, type NodeId, type OptionFields, type Request, type Value } from '../../../base/core/index.ts';
import { KeyValue } from '../../../base/ordering/index.ts';
import type { AnyNode, Coverage, ExploreProtocolOptions, WorldOptions } from '../../../simulator/index.ts';
import { HearsayModel, nameOf } from '../../../simulator/index.ts';
import { defaultPbftConfig, envelope, Pbft, type PbftConfig, type PbftRequest, pbftProtocol, requestContent, unwrapped } from '../index.ts';
import type { Happening, PbftClass, Replica } from './message-sets/pbft-replica.ts';
import { PbftViews, type ViewsWorld } from './message-sets/pbft-views.ts';

/**
 * There are no status messages: a lost message stays lost, so that runs end. Everything is signed, so that one replica
 * that knows a request can prove it to others.
 */
export const exploredPbftConfig: PbftConfig = {
  ...defaultPbftConfig,
  authentication: 'signature',
  statusUs: Number.POSITIVE_INFINITY,
  checkpointEvery: 4,
  window: 8,
};

/**
 * One request to the primary, without time-outs. For four replicas these are 3.6 million states. View changes have too
 * many, so PbftViews covers them.
 */
const coverage = (primary: number): readonly Coverage[] => [
  { disk: 'instant', bounds: { timers: 0, crashes: 0, drops: 0, duplicates: 0 }, inputs: [primary] },
];

const CONFIG_FIELDS: OptionFields<PbftConfig> = guardedFields(defaultPbftConfig);

/** A group of `count` replicas. A different client for each replica asks for one write. */
export function pbftWorld(count: number, pbft: PbftClass = Pbft, config: Partial<PbftConfig> = {}): Omit<ExploreProtocolOptions, 'seed'> {
  checkFields('pbftWorld', config, CONFIG_FIELDS);
  const nodes = Array.from({ length: count }, (_, i) => i + 1);
  const full = { ...exploredPbftConfig, ...config };
  return {
    name: `pbft, ${count} nodes`,
    protocol: pbftProtocol as unknown as WorldOptions['protocol'],
    create: (id, peers) => new pbft(id, peers, full, new KeyValue()) as unknown as AnyNode,
    nodes,
    // A backup first: what it relays is known to enough, so that time-outs count.
    inputs: [...nodes.slice(1), 1].map((node) => ({ node, from: count + node, request: signedRequest(count + node) })),
    coverage: coverage(nodes.length - 1),
    ...(count === 4 ? { specifications: [1, 2, 3].map((liar) => pbftViews({ liar, views: 2, claims: false }, pbft, config)) } : {}),
  };
}

/** One sequence number with one request in it. */
export const viewsPbftConfig: PbftConfig = { ...exploredPbftConfig, maxInFlight: 1, maxBatchRequests: 1 };

/** The requests of two clients in the worlds below. */
export const pbftRequests: readonly PbftRequest[] = [101, 102].map((client) => unwrapped(client, signedRequest(client)));

/** Two clients ask for one write each. The replicas order a single sequence number. */
export function pbftViews(
  world: Pick<ViewsWorld, 'liar' | 'views' | 'claims'>,
  pbft: PbftClass = Pbft,
  config: Partial<PbftConfig> = {},
): HearsayModel<Replica, Happening> {
  checkFields('pbftViews', config, CONFIG_FIELDS);
  return new HearsayModel(new PbftViews({ ...world, replicas: 4, requests: pbftRequests }, { ...viewsPbftConfig, ...config }, pbft));
}

/** What a client sends. */
function signedRequest(client: NodeId): Request {
  const op: Value = { f: 'write', key: 0, value: client };
  const unproven = { client, timestamp: 1, op, bundle: false, proof: null };
  const proof = nameOf(client, requestContent(unproven), 'signature');
  return { id: 1, session: client, op: envelope(op, false, proof), mode: 'write' };
}
