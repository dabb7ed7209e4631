/** Quorums: the learner chooses N, R and W, and the network tries to keep a read away from a write. */
import { during, nodeName, split } from '../../lab/model/story.ts';
import quorum from '../../lab/protocols/quorum.ts';
import { counted } from '../../shared/format.ts';
import { defineLesson, judged, type Variant } from '../model/lesson.ts';
import { calculation, design, recall } from '../model/question.ts';
import { type Clip, namesOf, nodesWhere, operationOf, runClip } from '../model/runs.ts';

const framing = { selected: 1, fromMs: 200, pauseMs: 2150, endMs: 3000 };
const SECOND_CUT_MS = 2200;

interface Trial {
  readonly clip: Clip;
  readonly writers: readonly number[];
  readonly readers: readonly number[];
  readonly isFresh: boolean;
}

/** The second write reaches only the first W replicas, and the read only the last R. */
function trial(copies: number, reads: number, writes: number): Trial {
  const settings = { copies, reads, writes };
  const replicas = nodesWhere(runClip(quorum, { settings }, framing), ({ role }) => role === 'replica');
  const [writers, readers] = [replicas.slice(0, writes), replicas.slice(-reads)];
  const [writer = 1, reader = 1] = [writers[0], readers.at(-1)];
  const operations = [
    { atMs: 300, node: nodeName(writer), f: 'write', value: 1 },
    { atMs: 1200, node: nodeName(writer), f: 'write', value: 2 },
    { atMs: 2400, node: nodeName(reader), f: 'read' },
  ];
  // A write first reads. The cut comes between its two halves.
  const { messages } = runClip(quorum, { settings, operations }, framing).run.recording;
  const cutMs = Math.floor((messages.find(({ type, sentUs }) => type === 'store' && sentUs > 1_200_000)?.sentUs ?? 0) / 1000) - 1;
  const faults = [...during(cutMs, SECOND_CUT_MS - cutMs, split(writers, 5)), ...during(SECOND_CUT_MS, 1500, split(readers, 5))];
  const clip = runClip(quorum, { settings, operations, faults }, { ...framing, selected: reader });
  return { clip, writers, readers, isFresh: operationOf(clip, -1).result === '2' };
}

/** The nearest R and W on the other side of R + W > N, or majorities if there are none. */
function rival(copies: number, reads: number, writes: number): readonly [reads: number, writes: number] {
  if (reads + writes <= copies) return [copies - writes + 1, writes];
  if (writes < copies) return [copies - writes, writes];
  return reads < copies ? [reads, copies - reads] : [(copies + 1) / 2, (copies + 1) / 2];
}

/** Only quorums that overlap promise a fresh read. */
function variant({ clip, readers, writers, isFresh }: Trial, copies: number): Variant {
  const { result, took } = operationOf(clip, -1);
  const rule = `R = ${readers.length}, W = ${writers.length}`;
  const verdict: Variant['verdict'] =
    isFresh || readers.length + writers.length > copies
      ? judged(isFresh, 'A fresh read', 'A stale read')
      : { verdict: 'unknown', text: 'No promise: stale read' };
  return { rule, result: `x = ${result}`, detail: `after ${took}`, verdict, shows: clip };
}

const needs = (operation: string, spare: number): string =>
  spare === 0
    ? `${operation} needs ==every copy== to answer`
    : `${operation} still works with ==${counted(spare, 'copy', 'copies')}== down`;

const counts = [1, 2, 3, 4, 5];

export default defineLesson({
  knobs: {
    copies: { label: 'N: copies of x', choices: [3, 5], initial: 5 },
    writes: { label: 'W: a write waits for', choices: counts, initial: 3, atMost: 'copies' },
    reads: { label: 'R: a read waits for', choices: counts, initial: 2, atMost: 'copies' },
  },
  exercise({ copies, reads, writes }) {
    const [own, other] = [trial(copies, reads, writes), trial(copies, ...rival(copies, reads, writes))];
    const { clip, writers, readers, isFresh } = own;
    const shared = readers.filter((node) => writers.includes(node));
    const later = nodesWhere(clip, ({ value }) => value === 'x = 2').filter((node) => !writers.includes(node));
    const { result } = operationOf(clip, -1);
    const only = (nodes: readonly number[]): string => (nodes.length === copies ? 'all copies' : `only ${namesOf(clip, nodes)}`);
    const obeysRule = (each: Trial): boolean => each.isFresh === each.readers.length + each.writers.length > copies;
    return {
      situation: [
        `The network does its worst. At first it lets the write x = 2 reach ${only(writers)}, just enough to succeed. Then it lets a read reach ${only(readers)}.`,
      ],
      question: 'What does the read return?',
      options: [
        { label: 'x = 2', note: 'the acknowledged value', right: result === '2' },
        { label: 'x = 1', note: 'the old value', right: result === '1' },
      ],
      explanation: [
        isFresh
          ? `R + W is ==${reads + writes}==, more than the ${copies} copies, so the two groups must overlap. Here they share ==${namesOf(clip, shared)}==, and the newer version wins.`
          : `R + W is ==${reads + writes}==, not more than the ${copies} copies, so the two groups can miss each other. The read succeeds, and nothing tells the client that it is stale.`,
        ...(later.length === 0 ? [] : [`Later, the replicas pass the write on. That is how ${namesOf(clip, later)} got x = 2 in the end.`]),
        `Larger quorums cost availability: ${needs('a write', copies - writes)}, and ${needs('a read', copies - reads)}. A small W costs durability: destroying ==${counted(writes, 'copy', 'copies')}== can lose an acknowledged write.`,
        'R + W > N is still not linearizable. While a write is under way, one reader may see it and a later reader may not.',
      ],
      variants: [variant(own, copies), variant(other, copies)],
      facts: {
        'the write is acknowledged': operationOf(clip, 1).outcome === 'ok',
        'only the named replicas have it': nodesWhere(clip, ({ value }) => value === 'x = 2', clip.pauseUs).join() === writers.join(),
        'a read is fresh exactly if R + W > N': obeysRule(own) && obeysRule(other),
        'a fresh read shares a replica with the write': isFresh === shared.length > 0,
      },
    };
  },
  atWork: {
    text: 'Let the audit check the quorums of your own cluster:',
    file: {
      name: 'sessions.yaml',
      text: 'plan: 1\nname: sessions\nprotocol: quorum\nnodes: { frankfurt: 5 }\nclients: { frankfurt: 1 }\nquorum: { reads: 2, writes: 3 }\n',
    },
    command: 'npx lightcone plan audit sessions.yaml',
    prints: 'R + W = 5 is not more than the 5 votes.',
    exitCode: 1,
  },
  questions: [
    recall('promise', {
      prompt: 'What does R + W > N guarantee?',
      right: 'A read meets at least one copy of every write that was acknowledged before it began',
      wrong: [
        'Once one reader has seen a new value, no later reader can see the older value, on any replica',
        'Concurrent writes are put in one order',
        'Both sides of a partition can write',
      ],
      why: 'The quorums overlap, and that is all. Linearizability also needs a leader, or readers that write back what they read.',
    }),
    calculation('least-reads', (random) => {
      const copies = random.pick([3, 5, 6, 7, 9]);
      const writes = 1 + random.below(copies - 1);
      return {
        prompt: `With N = ${copies} and W = ${writes}, what is the smallest R with which a read cannot miss an acknowledged write?`,
        value: copies - writes + 1,
        unit: 'copies',
        why: `A write may be missing from ${copies - writes} of the copies, so a read must ask one more than that.`,
      };
    }),
    design('split', {
      prompt:
        'Five copies may split two against three. You want fresh reads, and writes that go on in the larger group. What do you choose?',
      right: 'R = 3, W = 3',
      wrong: ['R = 2, W = 4', 'R = 2, W = 3', 'R = 1, W = 5'],
      why: 'R = 2 and W = 4 overlap too, but neither side of the split has four copies, so nobody can write.',
    }),
  ],
});
