/** Ben-Or's consensus among three nodes that start with 0, 1 and 1. Without its coin it is deterministic. */
import type { Effects, Input, NodeId } from '../../../src/base/core/index.ts';
import { BenOr, type BenOrMessage, type Bit, messageSchema } from '../../../src/protocols/benor/index.ts';
import { answer, smallProtocol } from './small-protocol.ts';

type Out = Effects<BenOrMessage, never, never>;

export const LINK_MS = 50;

class WithCoin extends BenOr {
  override step(input: Input<BenOrMessage, never>, out: Out): void {
    if (input.kind === 'request') answer(out, input, this.decided ?? 'undecided');
    else super.step(input, out);
  }
}

class WithoutCoin extends WithCoin {
  override coin(_out: Out, lean: Bit): Bit {
    return lean;
  }
}

export const createProcess = (id: NodeId, peers: readonly NodeId[], hasCoin: boolean): BenOr =>
  new (hasCoin ? WithCoin : WithoutCoin)(id, peers, { input: id === 1 ? 0 : 1, stopped: 1 });

export default smallProtocol<BenOrMessage, never, never, { coin: boolean }, object>(
  {
    name: 'ben-or',
    message: messageSchema,
    settings: { coin: false },
    create: (id, peers, { settings }) => createProcess(id, peers, settings.coin),
    describe(node) {
      const { round, value, decided } = node as unknown as BenOr;
      if (decided !== null)
        return { role: 'decided', value: `chose ${decided}`, epoch: 2, epochText: '', belief: `has decided on ${decided}` };
      return {
        role: `round ${round}`,
        value: `prefers ${value}`,
        epoch: value === 0 ? 3 : 1,
        epochText: '',
        belief: `prefers ${value}, and has not decided`,
      };
    },
    describeMessage(message) {
      const { type, round, value } = message as BenOrMessage;
      const text = `round ${round}: ${type} ${value > 1 ? 'nothing' : value}`;
      return { type, text, epoch: [3, 1][value] ?? 0, answer: type === 'propose' };
    },
    actions: { ask: { reads: true, request: () => null } },
  },
  {
    sizes: [3],
    linkUs: [LINK_MS * 1000, LINK_MS * 1000],
    controls: [{ setting: 'coin', label: 'Toss a coin', choices: [false, true] }],
    hint: 'Each round has reports (filled) and proposals (hollow). A node waits for two of each, because the third node may be dead.',
    experiment: { label: 'Kill n3', change: () => ({ faults: [{ fault: 'kill', node: 'n3', atMs: 10 }] }), atMs: 700 },
    opening: { nodes: 3, durationMs: 3000, atMs: 30, selected: 1 },
  },
);
