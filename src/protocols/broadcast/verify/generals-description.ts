/** How pictures show the generals with oral messages, and the orders that a chosen commander can give. */
import type { Value } from '../../../base/core/index.ts';
import type { Action, Subject } from '../../../simulator/index.ts';
import { SHOWN_ENTRIES, type StateEntry } from '../../../verdicts/report/index.ts';
import type { Decided, OralGenerals, OralMessage } from '../index.ts';

/** By their numbers. */
const orders = ['retreat', 'attack', 'wait'] as const;

export const orderName = (order: Value): string => orders[order as number] ?? `order ${String(order)}`;
const orderHue = (order: Value): number => [1, 2, 3][order as number] ?? 4;

/** `n3 says that n1 says: attack` */
const hearsay = (path: readonly (string | number)[], order: number): string =>
  `${path
    .map((speaker) => `n${speaker}`)
    .reverse()
    .join(' says that ')} says: ${orderName(order)}`;

const command = (order: number): Action => ({
  request: ({ via }) => ({ f: 'attack', order, commander: via }),
  result: (answer) => `decided ${orderName(answer)}`,
});

export const generalsDescription: Pick<Subject, 'describe' | 'describeMessage' | 'actions'> = {
  describe(node, indications) {
    const { id, games } = node as unknown as OralGenerals;
    const game = [...games.values()].at(-1);
    if (game === undefined) {
      const last = indications.at(-1) as Decided | undefined;
      if (last === undefined) return { role: 'general', leads: false, entries: [], belief: 'waits for an order' };
      const [value, epoch] = [orderName(last.value), orderHue(last.value)];
      const entries = [{ id: `${last.game} ${value}`, text: value, epoch, settled: true }];
      return { role: 'decided', leads: false, value, epoch, entries, belief: `has decided to ${value}` };
    }
    if (game.order !== null) {
      const [value, epoch] = [orderName(game.order), orderHue(game.order)];
      const entries = [{ id: `${game.name} ${value}`, text: value, epoch, settled: true }];
      return { role: 'commander', leads: game.commander === id, value, epoch, entries, belief: `has given the order to ${value}` };
    }
    const entries = [...game.said].slice(0, SHOWN_ENTRIES).map(([path, order]): StateEntry => {
      const speakers = path.split('.');
      const title = hearsay(speakers, order);
      return {
        id: `${game.name} ${path}`,
        text: `n${speakers.at(-1)} ${orderName(order).charAt(0).toUpperCase()}`,
        title,
        epoch: orderHue(order),
        settled: false,
      };
    });
    const heard = [...new Set(game.said.values())].map((order) => `“${orderName(order)}”`);
    const belief = heard.length === 0 ? `waits for the order of n${game.commander}` : `has heard ${heard.join(' and ')}`;
    return { role: 'lieutenant', leads: false, entries, timer: 'deadline', belief };
  },
  describeMessage(message) {
    const { order, path } = message as OralMessage;
    return { type: orderName(order), text: hearsay(path, order), epoch: orderHue(order), answer: path.length > 1 };
  },
  actions: { attack: command(1), retreat: command(0) },
};
