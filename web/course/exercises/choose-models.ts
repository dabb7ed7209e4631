/** Choose a consistency model for each of four products. Each is run through partitions, and judged by what its users see. */
import type { ScriptedOperation } from '../../../src/verdicts/scenario/index.ts';
import { during, oneWay, type Story, split } from '../../lab/model/story.ts';
import failover from '../cases/failover.ts';
import { listed } from '../model/prose.ts';
import { type Clip, operationOf, runClip } from '../model/runs.ts';
import { type Check, defineExercise } from './design-exercise.ts';
import merging from './merging.ts';

const choices = ['Strong', 'Causal', 'Eventual', 'Last wins'] as const;
type Model = (typeof choices)[number];

const mergingModels = { Causal: 'causal', Eventual: 'eventual', 'Last wins': 'last-write-wins' } as const;

function run(model: Model, parts: Pick<Story, 'faults' | 'operations'>, endMs: number): Clip {
  const framing = { selected: 3, pauseMs: 300, endMs };
  if (model === 'Strong')
    return runClip(failover, { ...parts, nodes: 3, settings: { copies: 2, timeoutMs: 0, primaryReads: true } }, framing);
  return runClip(merging, { ...parts, nodes: 3, settings: { model: mergingModels[model] } }, framing);
}

const add = (atMs: number, node: string, key: string): ScriptedOperation => ({ atMs, node, f: 'add', key });
const read = (atMs: number): ScriptedOperation => ({ atMs, node: 'n3', f: 'read' });

interface Product {
  readonly name: string;
  /** Written at n1, then at n2 after it has seen the first, then at n3 while it is offline, and meanwhile at n1. */
  readonly writes: readonly [first: string, second: string, offline: string, concurrent: string];
  /** Whether the second write makes no sense without the first. If not, it must be shown as soon as it arrives. */
  readonly isOrdered: boolean;
}

/** First n3 hears n2 but not n1. Then it is offline and writes. In the end all links work. */
function checkOffline({ name, writes, isOrdered }: Product, model: Model): Check {
  const [first, second, offline, concurrent] = writes;
  const faults = [...during(200, 2800, [oneWay(1, 3), oneWay(3, 1)]), ...during(1600, 1400, [oneWay(2, 3), oneWay(3, 2)])];
  const operations = [
    add(400, 'n1', first),
    add(800, 'n2', second),
    read(1350),
    add(1900, 'n3', offline),
    add(2300, 'n1', concurrent),
    read(3900),
  ];
  const clip = run(model, { faults, operations }, 4200);
  const [early = [], late = []] = [2, -1].map((index) => operationOf(clip, index).result.split(', '));
  const lost = writes.filter((write) => !late.includes(write)).map((write) => `“${write}”`);
  const told = (fault: string | null, sentence: string): Check => ({ name, fault, sentence, shows: clip });
  if (operationOf(clip, 3).outcome !== 'ok')
    return told('Stops offline', `n3 is offline, and cannot reach a majority. Its write “${offline}” gets ==no answer==.`);
  if (lost.length > 0)
    return told(
      'Loses writes',
      `All four writes are confirmed. But a whole copy replaces the others, and ==${listed(lost)} ${lost.length === 1 ? 'is' : 'are'} gone==.`,
    );
  if (isOrdered && early.includes(second) && !early.includes(first))
    return told('Out of order', `n3 hears n2 but not n1, and shows ==“${second}” without “${first}”==.`);
  if (!isOrdered && !early.includes(second))
    return told(
      'Holds back',
      `“${second}” has reached n3, but ==stays hidden== until “${first}” arrives, which has nothing to do with it.`,
    );
  const order = isOrdered
    ? `n3 holds “${second}” back until “${first}” has arrived`
    : `n3 shows “${second}” at once, although “${first}” is still missing`;
  return told(null, `${order}. Offline it takes a write in ==${operationOf(clip, 3).took}==, and in the end it shows all four.`);
}

function checkBank(model: Model): Check {
  const clip = run(
    model,
    { faults: during(200, 2000, split([3], 3)), operations: [add(500, 'n1', 'pay $100'), add(600, 'n3', 'pay $100')] },
    1800,
  );
  const paid = [0, 1].filter((index) => operationOf(clip, index).result === 'done').length;
  const start = 'n3 is cut off, and the last $100 of an account are withdrawn at both n1 and n3.';
  const outcome = paid === 1 ? 'The side with the majority pays, and n3 does not' : 'Each checks its own copy';
  return {
    name: 'Bank',
    fault: paid === 1 ? null : 'Overdrawn',
    sentence: `${start} ${outcome}: ==$${100 * paid} leave the bank==.`,
    shows: clip,
  };
}

export default defineExercise({
  brief: [
    'A **chat** must never show an answer before its question, and a **document** no edit before its line. A **leaderboard** must show each score as soon as it arrives. All three must take writes offline, and lose none. A **bank** must never pay the same money twice.',
    'Strong sends every read and write to one primary, which answers only with what a majority has. Causal and eventual merge all writes, and causal keeps each behind those that its writer had seen. Last wins keeps the newest whole copy. A check fails if the product needs something else than its model promises.',
  ],
  knobs: {
    chat: { label: 'Chat', choices },
    bank: { label: 'Bank', choices },
    leaderboard: { label: 'Leaderboard', choices },
    document: { label: 'Document', choices },
  },
  grade: ({ chat, bank, leaderboard, document }) => [
    checkOffline({ name: 'Chat', writes: ['Tea?', 'Yes', 'Hi', 'Bye'], isOrdered: true }, chat),
    checkBank(bank),
    checkOffline({ name: 'Leaderboard', writes: ['A+5', 'B+3', 'C+1', 'D+2'], isOrdered: false }, leaderboard),
    checkOffline({ name: 'Document', writes: ['line', 'edit', 'note', 'end'], isOrdered: true }, document),
  ],
  moral:
    'Take the weakest model that keeps the product’s promise. Each stronger one makes somebody wait, and most products need more than one.',
});
