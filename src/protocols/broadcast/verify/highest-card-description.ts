/** How pictures show the players of the highest card, and the operation that deals. */
import type { Subject } from '../../../simulator/index.ts';
import type { StateEntry } from '../../../verdicts/report/index.ts';
import { type CardClaim, type Decided, type HighestCard, witnessesOf } from '../index.ts';

export const highestCardDescription: Pick<Subject, 'describe' | 'describeMessage' | 'actions'> = {
  describe(node, indications) {
    const player = node as unknown as HighestCard;
    const { id, peers, games } = player;
    const game = [...games.values()].at(-1);
    if (game === undefined) {
      const winner = (indications.at(-1) as Decided | undefined)?.value as number | undefined;
      if (winner === undefined) return { role: 'player', leads: false, entries: [], belief: 'waits for the cards' };
      const value = `n${winner} wins`;
      const entries = [{ id: value, text: value, epoch: winner, settled: true }];
      return { role: 'decided', leads: false, value, epoch: winner, entries, belief: `believes that ${value}` };
    }
    const entries = peers.flatMap((holder): StateEntry[] => {
      const card = player.believes(witnessesOf(holder, peers).map((witness) => game.claims.get(`${holder}/${witness}`) ?? null));
      const title = `the card of n${holder}`;
      return card === 0 ? [] : [{ id: `${holder}/${card}`, text: String(card), title, epoch: holder, settled: false }];
    });
    const belief = `sees the cards of ${[...game.seen.keys()].map((holder) => `n${holder}`).join(', ')}`;
    return { role: 'player', leads: false, value: `card ${game.seen.get(id)}`, entries, timer: 'deadline', belief };
  },
  describeMessage(message) {
    const { holder, card } = message as CardClaim;
    return { type: 'claim', text: `n${holder} holds ${card}`, epoch: holder };
  },
  actions: { deal: { request: () => ({ f: 'deal' }), result: (winner) => `the dealer is told n${String(winner)}` } },
};
