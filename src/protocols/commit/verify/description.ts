/** How pictures show the sites of two-phase commit, and its operations through a chosen coordinator. */
import type { NodeId, Value } from '../../../base/core/index.ts';
import type { Asking, ClientRule } from '../../../base/ordering/index.ts';
import type { Subject } from '../../../simulator/index.ts';
import { SHOWN_ENTRIES, type StateEntry, shortValue } from '../../../verdicts/report/index.ts';
import { type CommitMessage, keyOf, type Ledger, type LocalCommit } from '../index.ts';

function entriesOf({ participated }: Ledger): readonly StateEntry[] {
  return [...participated.values()].slice(-SHOWN_ENTRIES).map(({ tx, writes, state }) => ({
    id: `${keyOf(tx)}${state === 'aborted' ? ' aborted' : ''}`,
    text: state === 'aborted' ? '×' : state === 'committed' ? '✓' : shortValue(writes[0]?.value, 8),
    title: `a transaction of n${tx.coordinator}: ${state}`,
    epoch: tx.coordinator,
    settled: state !== 'prepared',
    routine: state === 'aborted',
  }));
}

export const commitDescription: Pick<Subject, 'describe' | 'describeMessage' | 'actions'> = {
  describe(node) {
    const { ledger, id } = node as unknown as LocalCommit;
    const common = { value: `x = ${shortValue(ledger.data.get('k0'))}`, entries: entriesOf(ledger), leads: false };
    const [open] = [...ledger.open].flatMap((key) => ledger.coordinated.get(key) ?? []);
    if (open !== undefined) {
      const belief = open.state === 'voting' ? 'collects the votes' : `has ${open.state}, and tells the others`;
      return { ...common, role: 'coordinator', leads: true, epoch: id, belief };
    }
    const [doubt] = ledger.doubted();
    if (doubt === undefined) return { ...common, role: 'participant' };
    const { coordinator } = doubt.tx;
    return {
      ...common,
      role: 'in doubt',
      epoch: coordinator,
      timer: 'inquire',
      belief:
        coordinator === id ? 'voted yes, and has not decided since its restart' : `voted yes, and must wait for n${coordinator}’s decision`,
    };
  },
  describeMessage(message) {
    const { type, tx } = message as CommitMessage;
    return { type, epoch: tx.coordinator, answer: type === 'vote' || type === 'ack', routine: type === 'inquire' };
  },
  actions: {
    write: { takes: { value: 'number' }, request: ({ value, via }) => ({ f: 'write', key: 0, value, via }) },
    read: { reads: true, request: ({ via }) => ({ f: 'read', key: 0, via }) },
  },
};

const viaOf = ({ request }: Asking): NodeId | undefined => (request.op as { readonly via?: Value } | null)?.via as NodeId | undefined;

/**
 * The same client, which asks only the server that an operation names as `via`. Such an operation opens a new session, because
 * one from before a restart of the coordinator would leave its outcome unknown.
 */
export const throughChosenSite = <M extends { coordinator: NodeId; sessions: object }>(rule: ClientRule<M>): ClientRule<M> => ({
  ...rule,
  begin(asking, memory, out) {
    rule.begin?.(asking, memory, out);
    const via = viaOf(asking);
    if (via === undefined) return;
    memory.coordinator = via;
    memory.sessions = {};
  },
  asks: (asking, memory, out) => (viaOf(asking) === undefined ? rule.asks(asking, memory, out) : [memory.coordinator]),
});
