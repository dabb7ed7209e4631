/** FLP: a scheduler that only delays messages keeps a deterministic protocol from deciding. Its choices become delays of a story. */
import { Random } from '../../../src/base/core/index.ts';
import { AsynchronousRun, keepUndecided, type MessageFault, type Process } from '../../../src/simulator/index.ts';
import { nodeName } from '../../lab/model/story.ts';
import { duration } from '../../shared/drawing.ts';
import { defineLesson, judged, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, nodesWhere, runClip, stateOf } from '../model/runs.ts';
import benOr, { createProcess, LINK_MS } from '../protocols/ben-or.ts';

const peers = [1, 2, 3];

/** Remembers the step in which each message was delivered. */
class LoggedRun extends AsynchronousRun {
  readonly sent = new Map(this.underWay.map((message) => [message, 0]));

  override deliver(index: number): void {
    const message = this.underWay[index];
    super.deliver(index);
    if (message !== undefined) this.sent.set(message, this.steps);
    for (const later of this.underWay) if (!this.sent.has(later)) this.sent.set(later, 0);
  }
}

/** The scheduler's step k happens at k times `LINK_MS`. What it has not delivered arrives after its last step. */
function adversary(deliveries: number): { readonly delays: readonly MessageFault[]; readonly wasBivalent: boolean } {
  const started = AsynchronousRun.start(
    peers.map((id) => [id, createProcess(id, peers, false) as Process]),
    1,
  );
  const run = new LoggedRun(started.processes, new Random(1, 'coins'), started);
  const { bivalent } = keepUndecided(run, deliveries);
  const counts = new Map<string, number>();
  const delays = [...run.sent].map(([{ from, to, sentAt }, step]): MessageFault => {
    const number = (counts.get(`${from} ${to}`) ?? 0) + 1;
    counts.set(`${from} ${to}`, number);
    const byMs = ((step || deliveries + 2) - sentAt - 1) * LINK_MS;
    return { action: 'delay', from: nodeName(from), to: nodeName(to), number, atMs: sentAt * LINK_MS, byMs };
  });
  return { delays: delays.filter((delay) => delay.action === 'delay' && delay.byMs > 0), wasBivalent: bivalent };
}

const deciders = (clip: Clip): readonly number[] => nodesWhere(clip, ({ role }) => role === 'decided');

function variant(rule: string, clip: Clip): Variant {
  const times = clip.run.recording.nodes.slice(0, 3).map(({ states }) => states.find(({ role }) => role === 'decided')?.atUs ?? 0);
  const isDecided = deciders(clip).length === 3;
  return {
    rule,
    result: isDecided ? 'Decided' : 'Undecided',
    detail: `after ${duration(isDecided ? Math.max(...times) : clip.endUs)}`,
    verdict: judged(isDecided, `All ${stateOf(clip, 1).value}`, 'Safe, but no progress'),
    shows: clip,
  };
}

export default defineLesson({
  knobs: { deliveries: { label: 'Messages to deliver', choices: [60, 90, 120] } },
  exercise({ deliveries }) {
    const { delays, wasBivalent } = adversary(deliveries);
    const endMs = deliveries * LINK_MS + 10;
    const framing = { selected: 1, pauseMs: 20, endMs };
    const story = { nodes: 3, seed: 1, messageFaults: delays };
    const clip = runClip(benOr, story, framing);
    const calm = runClip(benOr, { ...story, messageFaults: [] }, framing);
    const lucky = runClip(benOr, { ...story, settings: { coin: true } }, framing);
    const { messages } = clip.run.recording;
    const arrived = messages.filter(({ deliveredUs }) => deliveredUs !== null && deliveredUs <= clip.endUs);
    const longestUs = Math.max(...arrived.map(({ sentUs, dueUs }) => dueUs - sentUs));
    return {
      situation: [
        'Three nodes must agree on 0 or 1. They vote in rounds, by fixed rules. Each waits for only one other node, because the third may have crashed.',
        'An adversary runs the network. It may not lose or change a message, and nobody crashes. It only chooses what arrives next. Red messages are the ones that it delays.',
      ],
      question: `Who has decided after ${deliveries} messages?`,
      options: [
        { label: 'All three', note: 'every message arrives', right: deciders(clip).length === 3 },
        { label: 'One or two', note: 'it can delay only some', right: [1, 2].includes(deciders(clip).length) },
        { label: 'Nobody', note: 'the order is enough', right: deciders(clip).length === 0 },
      ],
      explanation: [
        `n1 is in ==${stateOf(clip, 1).role}==, and both outcomes are still possible. Whenever a message would settle the matter, the adversary delivers another first. None took longer than ==${duration(longestUs)}==.`,
        'Waiting longer is no way out, because a slow node looks exactly like a dead one. Fischer, Lynch and Paterson proved that **every** deterministic protocol that survives one crash has such an endless run, if delays have no bound.',
        'So consensus is not impossible, only not guaranteed to end. If nodes break ties at random, the adversary cannot plan ahead. Raft and Paxos stay safe always, and finish once the network is calm.',
      ],
      variants: [
        variant('Fixed rules, and the adversary', clip),
        variant('Fixed rules, a calm network', calm),
        variant('The same delays, and a coin', lucky),
      ],
      facts: {
        'both outcomes stay possible after every delivery': wasBivalent,
        'nobody decides under the adversary': deciders(clip).length === 0,
        'exactly that many messages arrive, and none is lost':
          arrived.length === deliveries && messages.every(({ fate }) => fate !== 'lost'),
        'all decide alike on a calm network, and with the coin': [calm, lucky].every(
          (each) => deciders(each).length === 3 && new Set(peers.map((node) => stateOf(each, node).value)).size === 1,
        ),
      },
    };
  },
  atWork: {
    text: 'Test the two promises apart. The simulator requires safety during faults, and progress only after they end:',
    command: 'npx lightcone simulate raft --seeds 20',
    prints: 'PASS    no violation in 20 seeds',
  },
  questions: [
    recall('theorem', {
      prompt: 'What does the FLP result rule out?',
      right: 'A deterministic protocol that always decides, with unbounded delays and one possible crash',
      wrong: [
        'Any protocol, even a randomised one, that reaches consensus when a node may crash',
        'Safety when messages are delayed',
        'Consensus among more than three nodes',
      ],
      why: 'It is about guaranteed termination. Protocols with coins or timeouts do decide in practice.',
    }),
    calculation('rounds', (random) => {
      const [oneIn, roundMs] = [random.pick([2, 4, 8]), random.pick([20, 50, 100, 150])];
      return {
        prompt: `A round takes ${roundMs} ms, and with coins each round decides with a chance of 1 in ${oneIn}. How long does a decision take on average?`,
        value: oneIn * roundMs,
        unit: 'ms',
        why: `It takes ${oneIn} rounds on average. There is no upper bound, but an endless run has probability zero.`,
      };
    }),
    design('elections', {
      prompt:
        'Under load, your Raft cluster holds election after election and commits nothing. Round trips exceed the election timeout. What do you do?',
      right: 'Raise the election timeout well above the slow round trips',
      wrong: [
        'Lower the timeout, to find a leader sooner',
        'Let a node lead without a majority after three failed rounds',
        'Restore a backup, because the log may be corrupt',
      ],
      why: 'Slow messages cost Raft progress, never safety. It goes on as soon as messages arrive within its timeouts.',
    }),
  ],
});
