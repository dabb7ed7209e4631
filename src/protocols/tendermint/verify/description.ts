/** How pictures show the validators and messages of Tendermint. The height chooses the colour. */
import type { KeyValue, Replica } from '../../../base/ordering/index.ts';
import type { Subject } from '../../../simulator/index.ts';
import { commandEntry, SHOWN_ENTRIES, type StateEntry, shortValue } from '../../../verdicts/report/index.ts';
import type { Block, Tendermint, TendermintMessage, TendermintRecord } from '../index.ts';

function blockEntries({ height, commands }: Block, settled: boolean): StateEntry[] {
  if (commands.length === 0) return [commandEntry(`${height}`, null, settled, height)];
  return commands.map(({ session, id, op }, i) => commandEntry(`${height}/${i}/${session}/${id}`, op, settled, height));
}

export const tendermintDescription: Pick<Subject, 'describe' | 'describeMessage'> = {
  describe(node) {
    const { ordering, machine } = node as unknown as Replica<TendermintMessage, TendermintRecord>;
    const tendermint = ordering as unknown as Tendermint;
    const { id, height, round, roundStep, lockedValue, decided, blocks } = tendermint;
    const isIdle = round < 0 || decided;
    const proposer = isIdle ? 0 : tendermint.proposer(round);
    const [proposal] = isIdle ? [] : (tendermint.log(round)?.proposals ?? []);
    const entries = [
      ...blocks.slice(-SHOWN_ENTRIES).flatMap(({ block }) => blockEntries(block, true)),
      ...(proposal === undefined ? [] : blockEntries(proposal.block, false)),
    ];
    const doing =
      lockedValue !== null ? 'is locked on a block' : proposer === id ? 'proposes the block' : `expects a block from n${proposer}`;
    return {
      role: isIdle ? 'idle' : roundStep,
      leads: proposer === id,
      epoch: height,
      epochText: isIdle ? `H${height}` : `H${height}.${round}`,
      value: `x = ${shortValue((machine as KeyValue).get(0))}`,
      entries: entries.slice(-SHOWN_ENTRIES),
      belief: isIdle ? `waits for something to decide at height ${height}` : `${doing} at height ${height}`,
      ...(isIdle ? {} : { timer: roundStep }),
    };
  },
  describeMessage(given) {
    const message = given as TendermintMessage;
    if (message.type !== 'proposal' && message.type !== 'vote') return { routine: message.type === 'status' };
    return { epoch: message.statement.height, answer: message.statement.type === 'prevote' };
  },
};
