/** The Raft core alone: three nodes in one process (ordering-core.ts), with and without its codec. */
import { defaultRaftConfig, messageSchema, Raft, type RaftMessage, type RaftRecord } from '../src/protocols/raft/index.ts';
import { NO_SLOWER, type Timing } from './measure.ts';
import { type OrderingCore, orderingRate } from './ordering-core.ts';

export const name = 'raft';

const core: OrderingCore<RaftMessage, RaftRecord> = {
  create: (id, peers) => new Raft(id, peers, defaultRaftConfig),
  message: messageSchema,
};

export async function timings(): Promise<Timing[]> {
  const rate = { unit: 'entries/CPU-s', isRate: true, bar: NO_SLOWER } as const;
  return [
    { metric: 'entries, no codec', value: Math.round(orderingRate(core, false, 500_000)), ...rate },
    { metric: 'entries, every message encoded and decoded', value: Math.round(orderingRate(core, true, 300_000)), ...rate },
  ];
}
