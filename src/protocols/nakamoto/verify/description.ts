/** How pictures show the miners of a chain, and its payments by name. A block has the colour of its miner. */
import type { Subject } from '../../../simulator/index.ts';
import { SHOWN_ENTRIES, type StateEntry, shortValue } from '../../../verdicts/report/index.ts';
import type { ChainMessage, Nakamoto } from '../index.ts';

export const chainDescription: Pick<Subject, 'describe' | 'describeMessage' | 'actions'> = {
  describe(node) {
    const { tree, config } = node as unknown as Nakamoto;
    const { id, height, block: newest } = tree.tip;
    const entries = tree.upTo(id, SHOWN_ENTRIES).map(({ height: own, miner, transactions }): StateEntry => {
      const coins = transactions.map(({ coin }) => coin);
      return {
        id: tree.mainAt(own) ?? '',
        text: coins.length === 0 ? `${own}` : shortValue(coins.join(' '), 8),
        title: [`block ${own}, mined by n${miner}`, ...transactions.map(({ coin, memo }) => `${coin} ${memo}`)].join('; '),
        epoch: miner,
        settled: height - own + 1 >= config.confirmations,
        routine: coins.length === 0,
      };
    });
    const belief = newest === null ? 'has no block yet' : `believes the chain ends with block ${height}, of n${newest.miner}`;
    return { value: `height ${height}`, epoch: newest?.miner ?? 0, entries, belief };
  },
  describeMessage(given) {
    const message = given as ChainMessage;
    const { type } = message;
    return { type, routine: type === 'tip', answer: type === 'transaction', ...(type === 'block' ? { epoch: message.block.miner } : {}) };
  },
  actions: {
    // Payments of one coin through different nodes have different payees, so they conflict.
    pay: {
      takes: { value: 'number' },
      request: ({ value, via }) => ({ f: 'pay', coin: `$${String(value)}`, memo: `paid at n${via}`, locks: 1, format: 1 }),
      result: () => 'confirmed',
    },
    look: {
      takes: { value: 'number' },
      reads: true,
      request: ({ value }) => ({ f: 'spender', coin: `$${String(value)}` }),
      result: (spender) => (spender === null ? 'unspent' : 'spent'),
    },
  },
};
