/** Correlated failures and feedback loops: balancers that act on the same old reports overload one server after another. */
import { defineLesson, judged, type Table, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { longest, realQueue } from '../model/queues.ts';
import { type Clip, runClip, stateOf } from '../model/runs.ts';
import loadBalancers, { type Balancing, CAPACITY, DEMAND, OVERLOAD, reportIntervalsMs, servers } from '../protocols/load-balancers.ts';

const END_MS = 7600;

const run = (settings: Balancing): Clip => ({
  ...runClip(loadBalancers, { nodes: 6, settings, durationMs: END_MS + 1 }, { selected: 4, pauseMs: 950, endMs: END_MS }),
  chart: () => import('../view/queue-chart.tsx'),
});

const relatedLaws: Table = {
  caption: 'Related laws',
  head: ['Law', 'In general', 'Here'],
  rows: [
    ['Asynchrony', 'a node acts on the past of the others, never on their present', 'a queue changes while its report is in use'],
    ['Correlated failure', 'nodes that share an input or a rule fail together', 'all balancers choose the same server'],
    ['Feedback', 'a loop that reacts to its own late effects can swing', 'each choice makes the next report misleading'],
  ],
};

const queueOf = ({ value = '0' }: { readonly value?: string }): number => Number.parseInt(value, 10);
const peaksOf = ({ run: { recording } }: Clip): readonly number[] => servers.map((id) => longest(realQueue(recording, id)));
/** A server reports before it finishes the job that is due at the same moment. */
const reportedAt = (clip: Clip, atMs: number): readonly string[] =>
  servers.map((id) => String(queueOf(stateOf(clip, id, atMs * 1000 - 1))));
const peakOf = (clip: Clip): number => Math.max(...peaksOf(clip));

const variant = (rule: string, clip: Clip): Variant => ({
  rule,
  result: String(peakOf(clip)),
  detail: 'in the longest queue',
  verdict: judged(peakOf(clip) <= OVERLOAD, 'No server is overloaded', 'Overloaded, with capacity to spare'),
  shows: clip,
});

export default defineLesson({
  knobs: { reportMs: { label: 'Milliseconds between reports', choices: reportIntervalsMs, initial: 1000 } },
  exercise({ reportMs }) {
    const [clip, two, inTurn] = [
      run({ rule: 'shortest queue', reportMs }),
      run({ rule: 'better of two', reportMs }),
      run({ rule: 'in turn', reportMs }),
    ];
    const overloaded = peaksOf(clip).filter((peak) => peak > OVERLOAD).length;
    const rows = [1, 2, 3, 4, 5, 6, 7]
      .filter((i) => i * reportMs < END_MS)
      .map((i) => [`${(i * reportMs) / 1000} s`, ...reportedAt(clip, i * reportMs)]);
    return {
      situation: [
        `The servers A, B and C each finish ${CAPACITY} jobs a second. Three balancers each send ${DEMAND} a second, so there is capacity to spare. Nothing crashes, and no message is lost.`,
        `Every ${reportMs} ms, the servers report their queues. Each balancer sends every job to the server with the shortest one. A queue of more than ${OVERLOAD} is an overload.`,
      ],
      question: 'What happens to the queues?',
      options: [
        { label: 'No server is overloaded', right: overloaded === 0 },
        { label: 'One unlucky server is overloaded', right: overloaded === 1 },
        { label: 'The overload moves from server to server', right: overloaded > 1 },
      ],
      explanation: [
        `The longest queue has ==${peakOf(clip)} jobs==. The balancers never talk to each other, but they apply the same rule to the same old report. So their mistakes are **correlated**: whenever one queue looks shortest, all ${3 * DEMAND} jobs a second go to a server that can do ${CAPACITY}.${overloaded === 0 ? ' Here the next report comes before that does harm. Try a longer interval.' : ''}`,
        'The report is old because of **asynchrony**: news takes time, and the queues change meanwhile. The balancers’ own choice makes the report wrong, and the next report sends them all elsewhere. That is a **feedback loop**, and its swings grow with the delay. Retries and autoscalers form such loops too, when they act again before their last action shows.',
        `To damp it, shorten the delay, or make the nodes act differently. With the better of two random servers, the longest queue is ==${peakOf(two)}==. Taking turns ignores the reports and reaches ==${peakOf(inTurn)}==, but would not notice a slow server.`,
      ],
      tables: [{ caption: 'The queues at the first reports', head: ['Time', 'A', 'B', 'C'], rows }, relatedLaws],
      variants: [
        variant('The shortest reported queue', clip),
        variant('The better of two random servers', two),
        variant('Each server in turn', inTurn),
      ],
      facts: {
        'only old reports overload the servers, and then several': reportMs === 200 ? overloaded === 0 : overloaded > 1,
        'the table shows what the balancers are told': reportedAt(clip, 6000).join(' ') === stateOf(clip, 4, 6_190_000).value,
        'two random choices shorten the longest queue': peakOf(two) < peakOf(clip),
        'the same load overloads nobody in turns': peakOf(inTurn) <= OVERLOAD,
      },
    };
  },
  atWork: {
    text: 'Clients that fail together also retry together. A random wait (jitter) spreads them out. This counts the retries of 1,000 clients in the busiest tenth of a second:',
    file: {
      name: 'jitter.mjs',
      text: `import { Random } from 'lightcone/core';

const random = new Random(1, 'retries');
function peak(waitMs) {
  const slots = new Array(20).fill(0);
  for (let i = 0; i < 1000; i++)
    slots[Math.floor(waitMs() / 100)]++;
  return Math.max(...slots);
}
console.log('fixed', peak(() => 1000));
console.log('jitter', peak(() => random.below(2000)));`,
    },
    command: 'node jitter.mjs',
    prints: 'fixed 1000\njitter 62',
  },
  questions: [
    recall('correlated', {
      prompt: 'Ten balancers share no machine and exchange no message. Why can they still all make the same mistake at once?',
      right: 'They apply the same rule to the same outdated information',
      wrong: [
        'Their clocks drift apart',
        'One of them must be Byzantine, and has misled the other nine',
        'They cannot: their failures are independent',
      ],
      why: 'Redundancy helps against independent failures. A shared input or rule makes them one failure.',
    }),
    calculation('retry-load', (random) => {
      const [layers, attempts] = [random.pick([2, 3, 4]), random.pick([2, 3, 4])];
      return {
        prompt: `A request passes through ${layers} services to an overloaded database. Each service makes up to ${attempts} attempts at its call, and all fail. How many queries reach the database?`,
        value: attempts ** layers,
        unit: 'queries',
        why: `Each of the ${layers} services multiplies them by ${attempts}. The overload causes the load that keeps it going.`,
      };
    }),
    design('autoscaler', {
      prompt:
        'An autoscaler decides every 10 seconds, and a new server needs 2 minutes to take load. The fleet swings between far too large and too small. What helps?',
      right: 'Count the servers that are still starting before adding more',
      wrong: [
        'Decide every second',
        'Add and remove more servers in each step, to get there sooner',
        'Run a second autoscaler on the same metrics',
      ],
      why: 'It answers the same shortage twelve times before the first answer shows. Reacting faster or harder widens the swing.',
    }),
  ],
});
