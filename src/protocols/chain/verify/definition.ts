/** Chain replication as one value: how it is simulated and explored, and its mutants. */
import { formula, type NodeId, type Request } from '../../../base/core/index.ts';
import { comparedTimes, defineProtocol } from '../../../simulator/index.ts';
import { Chain, type ChainMessage, type ChainRecord, chainMessages, chainRecords, chainTimers, type Line, type Write } from '../index.ts';

type Out = Parameters<Chain['step']>[1];

/** The head answers as soon as it has a write. */
class HeadAnswers extends Chain {
  protected override apply(write: Write, out: Out): void {
    if (this.isHead) this.acknowledge(write, out);
    super.apply(write, out);
  }
}

/** Every server answers reads. */
class AnyServerReads extends Chain {
  protected override request(client: NodeId, request: Request, out: Out): void {
    const { id, session, op, mode } = request;
    if (mode === 'write' || this.state.stage !== 'serving') return super.request(client, request, out);
    const { key } = op as { readonly key: number };
    out.reply(client, { id, session, outcome: 'ok', value: this.state.values[`${key}`] ?? null });
  }
}

/** A new tail serves before it has the state of its predecessor. */
class ServesAtOnce extends Chain {
  protected override adopt(line: Line, out: Out): void {
    super.adopt(line, out);
    if (this.isTail) this.state.stage = 'serving';
  }
}

export const chain = defineProtocol<ChainMessage, ChainRecord, never, { readonly timeoutMs: number }, { readonly node: typeof Chain }>({
  name: 'chain',
  message: chainMessages,
  record: chainRecords,
  timers: chainTimers,
  settings: { timeoutMs: 300 },
  drawn: { timeoutMs: [200, 300, 1000] },
  survives: ['kill', 'restart', 'slow-disk', 'clock-jump'],
  parts: { node: Chain },
  create: (id, peers, { settings, parts }) => new parts.node(id, peers, { timeoutUs: settings.timeoutMs * 1000 }),
  withoutCas: true,
  mayStall: (_world, _beliefs, core) => (core.includes(1) ? null : 'the master is down, and the chain cannot change'),
  mutants: [
    { id: 'head-answers', about: 'the head answers before the chain has the write', expected: 'linearizability', node: HeadAnswers },
    { id: 'any-server-reads', about: 'every server answers reads from its own state', expected: 'linearizability', node: AnyServerReads },
    { id: 'serves-at-once', about: 'a new tail serves before it has a state', expected: 'linearizability', node: ServesAtOnce },
  ],
  compared: [
    {
      name: 'Chain replication',
      survives: 'stops of all servers but the master; no cut links',
      // While a server is taken out, writes stay without an answer: its clients have no sessions and do not repeat them.
      tolerated: () => 0,
      sizes: [3, 5, 7],
      settings: () => ({ timeoutMs: comparedTimes.timeoutMs }),
      messages: formula('n-1', 'van Renesse, Schneider 2004, 2: each write goes once down the chain', (n) => n - 1),
      delays: formula('n+1', 'the same, and the two of the client', (n) => n + 1),
      takeOver: false,
    },
  ],
  explore: { about: 'one write and one read, a server may stop and start again, and no server is taken for stopped that is not' },
});
