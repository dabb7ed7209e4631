/**
 * Attaches to a running NATS cluster with JetStream. The run's stream has a name of its own and is deleted after the
 * run.
 */
import { AttachedNodes } from '../attached-nodes.ts';
import { Broken, Refused } from '../completion.ts';
import { type Json, object } from '../json-answer.ts';
import { always } from '../patience.ts';
import { Reconnecting } from '../reconnecting.ts';
import type { AttachContext, AttachedSystem, ObservedBelief } from '../system.ts';
import { makeStream, natsClient, type Stream } from './client.ts';
import { JetStream } from './jetstream.ts';
import { type Login, Nats } from './protocol.ts';

const OBSERVE_MS = 2000;

export async function attachNats(context: AttachContext): Promise<AttachedSystem> {
  const nodes = new AttachedNodes('nats', context);
  const { prefix } = context;
  const stream: Stream = { name: prefix, prefix: `${prefix}.` };
  const login = (node: string): Login => nodes.endpoint(node);
  const observers = new Reconnecting((node: string) => Nats.connect(nodes.endpoint(node), always(OBSERVE_MS), login(node)));
  const [first = 'n1'] = nodes.names;
  let version = 'unknown';
  try {
    const nats = await observers.get(first);
    version = String(nats.info.version ?? version);
    await makeStream(new JetStream(nats), stream, Math.min(3, nodes.names.length));
  } catch (error) {
    throw nodes.attachError(first, error);
  }
  const info = async (node: string): Promise<Json> => new JetStream(await observers.get(node)).ask(`STREAM.INFO.${stream.name}`);
  return {
    version,
    client: async (options) => natsClient(await nodes.way(options), options, stream, login(options.node)),
    ready: (timeoutMs) =>
      nodes.allServe(timeoutMs, async (node) => {
        const { cluster } = await info(node);
        // A server alone has no leader to name.
        return cluster === undefined || object(cluster).leader !== undefined || nodes.names.length === 1;
      }),
    async beliefs(node): Promise<readonly ObservedBelief[]> {
      try {
        const { cluster, state } = await info(node);
        const own = (await observers.get(node)).info.server_name;
        const leader = object(cluster).leader ?? null;
        // The leader of the stream answers, whoever is asked: what it says is its own view.
        return [
          { kind: 'x-stream-leader', value: leader as string | null },
          { kind: 'role', value: leader === own || leader === null ? 'leader' : 'follower' },
          { kind: 'position', value: Number(object(state).last_seq ?? 0) },
        ];
      } catch (error) {
        if (error instanceof Broken || error instanceof Refused) return [];
        throw error;
      }
    },
    async detach() {
      try {
        await new JetStream(await observers.get(first)).ask(`STREAM.DELETE.${stream.name}`);
      } finally {
        observers.closeAll();
      }
    },
  };
}
