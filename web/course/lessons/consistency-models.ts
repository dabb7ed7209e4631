/** Eventual, session, causal and strong consistency: the same two posts, the same failed link, and the same two readers. */
import { during, oneWay } from '../../lab/model/story.ts';
import { defineLesson, judged, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, named, operationOf, runClip, stateOf } from '../model/runs.ts';
import noticeBoard, { type BoardModel, boardModels } from '../protocols/notice-board.ts';

const HEAL_MS = 2300;
const [CEM, ANA] = [2, 3];
const BOTH = 'Lunch? Yes';

function run(consistency: BoardModel): Clip {
  const story = {
    nodes: 3,
    settings: { consistency },
    faults: during(200, HEAL_MS - 200, [oneWay(1, 3), oneWay(3, 1)]),
    operations: [
      { atMs: 300, node: 'n1', f: 'post', key: 'Lunch?' },
      { atMs: 700, node: 'n2', f: 'post', key: 'Yes' },
      { atMs: 1150, node: 'n3', f: 'read' },
      { atMs: 1750, node: 'n3', f: 'reread', key: 'Lunch?' },
    ],
  };
  return runClip(noticeBoard, story, { selected: 3, pauseMs: 730, endMs: 2900 });
}

function seenBy(clip: Clip, reader: number): string {
  const { result, endUs } = operationOf(clip, reader);
  if ((endUs ?? 0) > HEAL_MS * 1000 && result === BOTH) return 'waits, then sees both';
  return result === 'nothing' ? 'sees nothing' : `sees only “${result}”`;
}

const outcomeOf = (clip: Clip): string => `Cem ${seenBy(clip, CEM)}. Ana ${seenBy(clip, ANA)}`;

const promises: { readonly [Model in BoardModel]: readonly [promise: string, waitsFor: string, suits: string] } = {
  eventual: ['replicas agree once the writes stop and have arrived', 'nothing', 'like counts'],
  session: ['you see your own writes, and never less than before', 'your own past', 'a profile'],
  causal: ['you see your own past, and no write without those that its author had seen', 'your past and its causes', 'comments'],
  strong: ['every read sees all writes that were acknowledged before it', 'a leader or a majority', 'locks, balances'],
};

const converges = (clip: Clip): boolean => [1, 2, 3].every((node) => stateOf(clip, node).value === BOTH);

/** A model is judged by its own promise, which includes those of the weaker models. */
export function keepsPromise(model: BoardModel, clip: Clip): boolean {
  const [cem, ana] = [operationOf(clip, CEM).result, operationOf(clip, ANA).result];
  const eventual = converges(clip);
  const session = eventual && ana.includes('Lunch?');
  const causal = session && cem !== 'Yes';
  return { eventual, session, causal, strong: causal && cem === BOTH && ana === BOTH }[model];
}

/** What the model's users have to accept in this run. */
function priceOf(clip: Clip): string {
  const cem = operationOf(clip, CEM).result;
  if (cem === BOTH) return 'slow';
  if (operationOf(clip, ANA).result !== BOTH) return 'Ana misses her own post';
  return cem === 'Yes' ? 'out of order' : 'stale';
}

function variant(model: BoardModel, clip: Clip): Variant {
  const cem = operationOf(clip, CEM);
  return {
    rule: `Cem under ${model} consistency`,
    result: cem.result,
    detail: `after ${cem.took}`,
    verdict: judged(keepsPromise(model, clip), `Promise kept, but ${priceOf(clip)}`, 'Promise broken'),
    shows: clip,
  };
}

export default defineLesson({
  knobs: { model: { label: 'Consistency', choices: boardModels, initial: 'causal' } },
  exercise({ model }) {
    const clip = run(model);
    const all = boardModels.map((each) => [each, each === model ? clip : run(each)] as const);
    const results = (reader: number): string => all.map(([, each]) => operationOf(each, reader).result).join();
    return {
      situation: [
        `Ana posts “Lunch?” at ${named(clip, 1)}. Ben sees it at ${named(clip, 2)}, and posts “Yes”. The link between n1 and ${named(clip, 3)} is down for two seconds, and replicas do not pass on each other’s posts.`,
        `The board promises **${model} consistency**: ${promises[model][0]}.`,
      ],
      question: 'Cem reads at n3. Then Ana’s phone switches to n3, and she reads too. What do they see?',
      options: all.map(([, each]) => ({ label: outcomeOf(each), right: outcomeOf(each) === outcomeOf(clip) })),
      explanation: [
        `n3 cannot know the question. It can show what it has, hide a part of it, or wait. Here Cem gets his answer after ==${operationOf(clip, CEM).took}==, and Ana after ==${operationOf(clip, ANA).took}==.`,
        'All four models keep their promises, and each rules out one more surprise. A **session** token makes n3 wait for Ana’s own post. **Causal** consistency also holds “Yes” back until its cause arrives. Only **strong** consistency (linearizability) forbids the empty board, so even Cem must wait.',
        'Session here means two of the four session guarantees: **read your writes** and **monotonic reads**. The others are monotonic writes, and writes follow reads, which would also hold “Yes” back. Check which ones your store gives.',
      ],
      tables: [
        {
          caption: 'This run',
          head: ['Model', 'Cem', 'Ana'],
          rows: all.map(([name, each]) => [name, seenBy(each, CEM), seenBy(each, ANA)]),
        },
        {
          caption: 'In general',
          head: ['Model', 'Promise', 'A read waits for', 'Suits'],
          rows: boardModels.map((name) => [name, ...promises[name]]),
        },
      ],
      variants: [variant(model, clip), ...all.filter(([name]) => name !== model).map((each) => variant(...each))],
      facts: {
        'both posts are acknowledged before the reads': all.every(
          ([, each]) => (operationOf(each, 1).endUs ?? 0) < operationOf(each, CEM).startUs,
        ),
        'each model spares Cem one more surprise': results(CEM) === `Yes,Yes,nothing,${BOTH}`,
        'only eventual consistency hides her own post from Ana': results(ANA) === `Yes,${BOTH},${BOTH},${BOTH}`,
        'all models converge': all.every(([, each]) => converges(each)),
        'each model keeps its promise': all.every((each) => keepsPromise(...each)),
      },
    };
  },
  atWork: {
    text: 'Choose a model for each kind of data, not for the whole product. The planner names the weakest one that is enough:',
    file: { name: 'board.yaml', text: 'plan: 1\nname: board\nnodes: { frankfurt: 2, virginia: 1 }\ndata: [{ name: posts, kind: chat }]\n' },
    command: 'npx lightcone plan board.yaml',
    prints: 'posts: causal consistency',
  },
  questions: [
    recall('causal', {
      prompt: 'Which of these does causal consistency allow?',
      right: 'Missing a stranger’s post that was acknowledged a minute ago',
      wrong: [
        'Seeing a reply without the post that its author had read before',
        'Missing your own post after a reload',
        'Seeing a post, and missing it after a reload',
      ],
      why: 'It orders what you see, and does not say how soon you see it.',
    }),
    calculation('token-wait', (random) => {
      const [lagMs, afterMs] = [random.pick([400, 600, 900]), random.pick([50, 150, 250])];
      return {
        prompt: `A replica applies each write ${lagMs} ms after it was acknowledged. A read with the writer’s session token reaches it ${afterMs} ms after the acknowledgement. How long does it wait?`,
        value: lagMs - afterMs,
        unit: 'ms',
        why: `It waits only for that write: ${lagMs} − ${afterMs}. Other users’ reads do not wait.`,
      };
    }),
    design('own-photo', {
      prompt: 'Users change their photo, reload, and see the old one. Others may see it late. Which is the weakest model that fixes this?',
      right: 'Session consistency',
      wrong: ['Eventual consistency with faster replicas', 'Causal consistency', 'Strong consistency'],
      why: 'Only the writer needs the write. Faster replicas make the surprise rarer, and do not rule it out.',
    }),
  ],
});
