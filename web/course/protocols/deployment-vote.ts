/** Four services vote on a deployment, with the protocol of `lightcone/vote-http`. A setting says whether `pay` is ready. */
import { RetryingClient } from '../../../src/base/ordering/index.ts';
import {
  defaultVoteConfig,
  messageSchema,
  type Question,
  recordSchema,
  type SignedAnswer,
  type Verdict,
  type VoteIndication,
  type VoteMessage,
  VoteNode,
  type VoteRecord,
  voteTimers,
} from '../../../src/protocols/vote/index.ts';
import { type AnyNode, oneServer } from '../../../src/simulator/index.ts';
import { smallProtocol } from './small-protocol.ts';

export const services = ['api', 'cart', 'pay', 'mail'] as const;

class MostAnswersWin extends VoteNode {
  override verdictOf(question: Question, answers: readonly SignedAnswer[]): Verdict | null {
    if (super.verdictOf(question, answers) === null) return null;
    return answers.filter(({ says }) => says === 'ready').length * 2 > answers.length ? 'go' : 'abort';
  }
}

const hueOf = (word: string | null): number => (word === 'ready' || word === 'go' ? 2 : word === null ? 0 : 3);
const times = { patienceUs: 700_000, retryUs: 350_000, timeoutUs: 2_500_000 };

export default smallProtocol<VoteMessage, VoteRecord, VoteIndication, { payIsReady: boolean }, { node: typeof VoteNode }>(
  {
    name: 'deployment-vote',
    message: messageSchema,
    record: recordSchema,
    timers: voteTimers,
    settings: { payIsReady: false },
    parts: { node: VoteNode },
    mutants: [{ id: 'most-answers-win', about: 'a majority of those who answered is enough', expected: 'validity', node: MostAnswersWin }],
    survivesLiars: () => 1,
    create(id, voters, { settings, parts }) {
      const readiness = { ready: services[id - 1] !== 'pay' || settings.payIsReady ? 1 : 0, of: 1 };
      return new parts.node(id, { ...defaultVoteConfig, ...times, voters, faults: 1, readiness });
    },
    client(id, servers, { incarnation }) {
      const config = { servers, attemptUs: 3_000_000, giveUpUs: 3_000_000, backoffUs: 20_000, incarnation, duplicates: false };
      return new RetryingClient(id, config, oneServer(id, config)) as unknown as AnyNode;
    },
    describe(node) {
      const { answer = null, verdict = null } = [...(node as unknown as VoteNode).ballots.values()].at(-1) ?? {};
      if (answer === null) return { role: 'not asked', belief: 'has not been asked' };
      const value = answer.replace('-', ' ');
      const belief = verdict === null ? `has answered “${value}”` : `has answered “${value}”, and votes ${verdict}`;
      return { value, role: verdict === null ? 'answered' : `votes ${verdict}`, epoch: hueOf(answer), belief };
    },
    describeMessage(given) {
      const message = given as VoteMessage;
      return { type: message.type, answer: 'says' in message, epoch: hueOf('says' in message ? message.says : null) };
    },
    actions: {
      deploy: {
        takes: { value: 'number' },
        request: ({ value }) => ({
          f: 'decide',
          question: { id: `v${String(value)}`, subject: 'deploy', strategy: 'majority_ready_or_abort' },
        }),
        result: (decided) => String((decided as { readonly decision?: string } | null)?.decision),
      },
    },
  },
  {
    names: services,
    sizes: [4],
    usPerPixel: 1800,
    controls: [{ setting: 'payIsReady', label: 'pay is ready', choices: [false, true] }],
    hint: 'The asker collects signed answers, shows them to all, and needs three equal votes.',
    experiment: { label: 'Silence mail', change: () => ({ faults: [{ fault: 'kill', node: 'n4', atMs: 100 }] }), atMs: 1800 },
    opening: { nodes: 4, operations: [{ atMs: 300, node: 'n1', f: 'deploy', value: 1 }], atMs: 420, selected: 1 },
  },
);
