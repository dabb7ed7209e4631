/** Raft's log replication and commit (Ongaro and Ousterhout 2014, 5.3 and 5.4): a leader dies after its entry has reached some followers. */
import { electionsOf, type RecordedState } from '../../../src/verdicts/report/index.ts';
import { during, oneWay } from '../../lab/model/story.ts';
import raft from '../../lab/protocols/raft.ts';
import { counted } from '../../shared/format.ts';
import { defineLesson, judged, type Moment, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, named, namesOf, nodesWhere, operationOf, runClip, stateOf } from '../model/runs.ts';

const LEADER = 3;
/** The followers that miss the entry, by the number that get it. */
const missing = [
  [1, 2, 4, 5],
  [1, 2, 4],
  [1, 5],
];
const [CUT_MS, CRASH_MS, BACK_MS] = [1500, 1750, 3600];

function run(reached: number, bug: { readonly mutant?: string } = {}): Clip {
  const cuts = (missing[reached] ?? []).map((node) => oneWay(LEADER, node));
  // n1 would time out first. While nobody hears it, the follower with the entry wins.
  const muted = reached === 1 ? [2, 4, 5].map((node) => oneWay(1, node)) : [];
  const story = {
    ...bug,
    seed: 35,
    faults: [
      ...during(CUT_MS, CRASH_MS - CUT_MS, cuts),
      ...during(CRASH_MS, 1200, muted),
      ...during(CRASH_MS, BACK_MS - CRASH_MS, [{ fault: 'kill', node: 'n3' }]),
    ],
    operations: [
      { atMs: 1100, node: 'n3', f: 'write', value: 1 },
      { atMs: 1540, node: 'n3', f: 'write', value: 2 },
    ],
  };
  return { ...runClip(raft, story, { selected: LEADER, fromMs: 1000, pauseMs: 1560, endMs: 4300, offending: 1 }), showsLogs: true };
}

const hasEntry = ({ entries = [] }: RecordedState): boolean => entries.some(({ text }) => text === '2');
const isAcknowledged = (clip: Clip): boolean => operationOf(clip, 1).outcome === 'ok';
const successorOf = (clip: Clip) => electionsOf(clip.run.recording).at(-1) ?? { node: LEADER, atUs: 0 };
const survives = (clip: Clip): boolean => stateOf(clip, successorOf(clip).node).value === 'x = 2';
const holders = (clip: Clip): readonly number[] => nodesWhere(clip, hasEntry, CRASH_MS * 1000 - 1);

function momentsOf(clip: Clip): readonly Moment[] {
  const storedUs = (node: number): number => clip.run.recording.nodes[node - 1]?.states.find(hasEntry)?.atUs ?? 0;
  const copies = holders(clip).filter((node) => node !== LEADER);
  const { node, atUs } = successorOf(clip);
  const voters =
    clip.story.mutant === undefined ? 'A voter refuses a candidate whose log is behind its own.' : 'These voters do not compare logs.';
  return [
    { atUs: storedUs(LEADER), text: '**Append.** n3 adds x = 2 to its log, with its term. It does not apply it yet: x is still 1.' },
    {
      atUs: Math.max(clip.pauseUs, ...copies.map(storedUs)),
      text: `**Replicate.** n3 sends the entry with the index and term of the one before. A follower stores it only if it has that one. It reaches ${namesOf(clip, copies) || 'nobody'}.`,
    },
    {
      atUs: CRASH_MS * 1000 - 1,
      text: isAcknowledged(clip)
        ? `**Commit.** n3 counts ${holders(clip).length} of 5 copies. It applies the entry and answers. The followers learn that only from its next message.`
        : `**No commit.** n3 counts ${holders(clip).length} of 5 copies, so it neither applies the entry nor answers.`,
    },
    {
      atUs,
      text: `**Elect.** n3 has crashed. ${voters} n${node} wins, ${hasEntry(stateOf(clip, node, atUs)) ? 'with' : 'without'} the entry.`,
    },
    {
      atUs: clip.endUs,
      text: survives(clip)
        ? `**Repair.** n${node} copies its log to all. It commits an empty entry of its own term, and with it everything before.`
        : isAcknowledged(clip)
          ? `**Loss.** The log of n${node} contradicts a committed entry. No repair can make that right.`
          : `**Repair.** n3 is back. Where a log differs from that of n${node}, it is overwritten, so x = 2 is gone.`,
    },
  ];
}

function variant(rule: string, clip: Clip): Variant {
  const isSafe = clip.story.mutant === undefined;
  const verdict = judged(survives(clip) || !isAcknowledged(clip), 'No acknowledged write is lost', 'An acknowledged write is lost');
  return {
    rule,
    result: survives(clip) ? 'Kept' : 'Lost',
    detail: isAcknowledged(clip) ? 'and acknowledged' : 'and not acknowledged',
    verdict: isSafe || verdict.verdict === 'violation' ? verdict : { verdict: 'unknown', text: 'Unsafe rule, harmless this time' },
    shows: clip,
    moments: momentsOf(clip),
  };
}

export default defineLesson({
  knobs: { reached: { label: 'Followers that get the entry', choices: [0, 1, 2], initial: 2 } },
  exercise({ reached }) {
    const [clip, careless] = [run(reached), run(reached, { mutant: 'no-up-to-date-check' })];
    const option = (label: string, acknowledged: boolean, kept: boolean) => ({
      label,
      right: isAcknowledged(clip) === acknowledged && survives(clip) === kept,
    });
    return {
      situation: [
        'In Raft, every write is an entry of a log. All nodes apply the same entries in the same order, and so reach the same state.',
        `The leader ${named(clip, LEADER)} gets x = 2. Its messages reach ${counted(reached, 'follower')} of four. It waits one round trip for their replies, and then it crashes.${reached === 1 ? ' That follower wins the next election.' : ''}`,
      ],
      question: 'What becomes of the write x = 2?',
      options: [
        option('Acknowledged, and kept', true, true),
        option('Acknowledged, but lost', true, false),
        option('Not acknowledged, but kept', false, true),
        option('Not acknowledged, and lost', false, false),
      ],
      explanation: [
        `The entry is on ==${holders(clip).length} of 5== nodes. It is **committed** once the leader that created it has stored it on a majority. Every later leader needs a vote from one of that majority, and gets it only with a log that is at least as new: its last term decides, and then its length.`,
        'An entry on a minority may go either way: it stays if a node that has it wins, and then commits an entry of its own term. Until then, even copies on a majority can be overwritten. So a timeout does not tell a client that its write has failed.',
      ],
      variants: [variant('Voters compare logs', clip), variant('Voters accept any log', careless)],
      facts: {
        'n3 leads, and has the entry without having applied it': [stateOf(clip, LEADER, clip.pauseUs)].every(
          (state) => state.leads === true && hasEntry(state) && state.value === 'x = 1',
        ),
        'the entry reaches the chosen followers': holders(clip).length === reached + 1,
        'it is acknowledged exactly with a majority': isAcknowledged(clip) === (reached === 2),
        'a single follower that has the entry wins, and keeps it':
          reached !== 1 || (holders(clip).includes(successorOf(clip).node) && survives(clip)),
        'another node takes over': [clip, careless].every((each) => successorOf(each).node !== LEADER),
        'all logs agree in the end': nodesWhere(clip, hasEntry).length === (survives(clip) ? 5 : 0),
        'only careless voters lose a committed entry': reached < 2 || (survives(clip) && !survives(careless)),
      },
    };
  },
  atWork: {
    text: 'A failover that promotes a replica without comparing logs has this bug. The simulator finds it in a Raft that skips the comparison:',
    command: 'npx lightcone simulate raft --mutant no-up-to-date-check --seeds 50',
    prints: 'VIOLATION  vote-up-to-date',
    exitCode: 1,
  },
  questions: [
    recall('commit', {
      prompt: 'When may a Raft leader acknowledge a write that it has appended in its own term?',
      right: 'When a majority, itself included, has stored the entry',
      wrong: [
        'When the entry is on its own disk and sent to all',
        'When every follower has stored the entry',
        'Only when a majority of the followers has applied the entry',
      ],
      why: 'Every later election includes one of that majority, and that voter refuses a candidate whose log is behind.',
    }),
    calculation('commit-index', (random) => {
      const stored = Array.from({ length: 4 }, () => 10 + random.below(10));
      const value = stored.toSorted((a, b) => b - a)[1] ?? 0;
      return {
        prompt: `A leader has stored 20 entries, all of its own term. Its four followers have confirmed the first ${stored.join(', ')} of them. How many are committed?`,
        value,
        unit: 'entries',
        why: `Three of five logs must have an entry, and the third longest ends at ${value}.`,
      };
    }),
    design('timeout', {
      prompt: 'A payment that you wrote to a Raft store times out during a change of leader. What should your service do?',
      right: 'Retry with the same id, which the store applies at most once',
      wrong: [
        'Tell the customer that the payment has failed',
        'Send it again as a new payment, because the old leader is gone',
        'Assume that it has succeeded',
      ],
      why: 'The entry may be committed by the next leader, or overwritten. Raft’s log does not detect a retry: the store, or a conditional write of yours, must check the id.',
    }),
  ],
});
