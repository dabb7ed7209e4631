/** Measures the store's own nodes: how old what a read finds is, and how long requests take, in a network with given times. */
import { type NodeId, Random, type Reply, type Value } from '../../../base/core/index.ts';
import { TestCluster } from '../../../base/core/testing.ts';
import { Quorum, type QuorumMessage, type QuorumRecord, type QuorumValues } from '../index.ts';

const servers: readonly NodeId[] = [1, 2, 3, 4];
const COPIES = 3;
/** The replicas come together by requests alone. */
const NEVER_US = 1e12;
/** Then a new cluster begins, with an empty network. */
const TRIALS_EACH = 100;

/** Draws the milliseconds that each kind of message takes. */
type MessageTimes = Readonly<Record<'write' | 'acknowledgement' | 'read' | 'answer', (random: Random) => number>>;

export interface MeasuredStore {
  /** For each read, how many writes are newer than what it found. */
  readonly behind: readonly number[];
  readonly readMs: readonly number[];
  readonly writeMs: readonly number[];
}

const timeOf: { readonly [type: string]: keyof MessageTimes } = {
  store: 'write',
  stored: 'acknowledgement',
  find: 'read',
  found: 'answer',
};

/** Each trial writes a new key `versions` times, one after the other, and then reads it. The server that is asked does not keep the key. */
export function measureStore(level: Value, times: MessageTimes, trials: number, versions = 1): MeasuredStore {
  const random = new Random(1, 'measured-store');
  const measured = { behind: [] as number[], readMs: [] as number[], writeMs: [] as number[] };
  for (let done = 0; done < trials; done += TRIALS_EACH) {
    const ask = newStore(times, random);
    for (let i = 0; i < TRIALS_EACH; i++) {
      for (let value = 1; value <= versions; value++) measured.writeMs.push(ask({ f: 'write', key: i, value, level }).ms);
      const { reply, ms } = ask({ f: 'read', key: i, level });
      const { values } = reply.value as unknown as QuorumValues;
      measured.readMs.push(ms);
      measured.behind.push(versions - Math.max(0, ...(values as readonly number[])));
    }
  }
  return measured;
}

function newStore(
  times: MessageTimes,
  random: Random,
): (op: { readonly f: string; readonly key: number; readonly level: Value; readonly value?: Value }) => { reply: Reply; ms: number } {
  let answer: Reply | null = null;
  const cluster = new TestCluster<QuorumMessage, QuorumRecord, never, Quorum>(
    servers,
    (id) => new Quorum(id, servers, { copies: COPIES, patienceUs: NEVER_US }),
    {
      atOnce: () => true,
      linkUs(_from, _to, payload) {
        const kind = timeOf[(payload as QuorumMessage).type];
        return kind === undefined ? [] : [times[kind](random) * 1000];
      },
      reply(_from, _to, reply) {
        answer = reply;
      },
    },
  );
  for (const id of servers) cluster.start(id);
  let id = 0;
  return (op) => {
    answer = null;
    const since = cluster.nowUs;
    const server = servers.find((one) => cluster.node(one)?.isHome(`${op.key}`) === false) as NodeId;
    cluster.ask(server, { id: ++id, session: 1, op, mode: 'write' }, 9);
    cluster.run(NEVER_US / 2, () => answer !== null);
    return { reply: answer as unknown as Reply, ms: (cluster.nowUs - since) / 1000 };
  };
}
