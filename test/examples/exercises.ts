/** For tests: typical mistakes in the exercises, each as an edit of the solution, and the grading of an edited file. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { expect, onTestFinished } from 'vitest';
import { type Exercise, gradeStage } from '../../src/protocols/exercises/index.ts';
import { root } from '../../tools/modules.ts';

export type Mistake = readonly [exercise: string, mistake: string, stage: number, rule: string, from: string, to: string];

const removal = 'for (const counts of Object.values(cart[item] ?? {})) counts.removed = counts.added;';
const append = "if (yield* log.append(events, history.length)) return 'done';";
const isBooked = 'event.commandId === command.id';
const save = 'node.save({ term: state.term, votedFor: candidate });';
const send = "node.send(candidate, { type: 'vote', term: state.term });";

export const mistakes: readonly Mistake[] = [
  ['cart', 'removes an item for good', 1, 'lost-addition', 'counts.removed = counts.added', 'counts.removed = 1000'],
  ['cart', 'is a Map', 1, 'plain-data', 'empty: () => ({})', 'empty: () => new Map()'],
  ['cart', 'adds the counts up in a merge', 2, 'idempotent', 'Math.max(own.added, added)', 'own.added + added'],
  ['cart', 'takes the count that arrives', 2, 'commutative', 'Math.max(own.added, added)', 'added'],
  ['cart', 'counts by user, not by device', 3, 'lost-addition', 'device).added++', "'user').added++"],
  ['cart', 'deletes a removed entry', 4, 'lost-removal', removal, 'delete cart[item];'],
  ['cart', 'subtracts each removal', 5, 'lost-addition', removal, 'countsOf(cart, item, _device).removed += quantity(cart[item]);'],
  ['cart', 'tags with a variable of the module', 1, 'repeatable', 'device).added++', 'this.tag = (this.tag ?? 0) + 1).added++'],
  ['cart', 'contains itself', 1, 'plain-data', '.added++', '.cart = cart'],
  ['cart', 'grows with every merge', 2, 'idempotent', 'own.added = ', 'own.seen = [...(own.seen ?? []), added]; own.added = '],
  ['cart', 'compares counts as strings', 6, 'lost-addition', 'Math.max(own.added, added)', '[own.added, added].sort()[1]'],
  ['election', 'returns a new state', 1, 'bad-answer', 'enterTerm(node, state, state.term + 1);', 'return { ...state, term: 1 };'],
  ['election', 'puts a Set into its state', 1, 'plain-data', 'voters: [] });', 'voters: [], seen: new Set() });'],
  ['election', 'has no time for a second round', 2, 'stable-leader', 'random(300, 600)', 'random(2000, 3500)'],
  ['election', 'always needs three votes', 2, 'stable-leader', '> node.others.length + 1', '> 5'],
  ['election', 'sets no timer after a restart', 6, 'stable-leader', 'saved) {', 'saved) { if (saved === null)'],
  ['election', 'does not save its vote for itself', 7, 'election-safety', save, `if (candidate !== node.id) ${save}`],
  ['election', 'sends its vote before it saves it', 7, 'election-safety', save, `${send} return ${save}`],
  ['election', 'has a fixed timeout', 1, 'stable-leader', 'node.random(300, 600)', '300'],
  ['election', 'sends heartbeats too rarely', 1, 'stable-leader', 'setTimer(100)', 'setTimer(1000)'],
  ['election', 'votes for everybody', 1, 'election-safety', ' && state.votedFor === null', ''],
  [
    'election',
    'answers every message to all',
    1,
    'message-storm',
    'if (term < state.term)',
    'for (const to of node.others) node.send(to, { type, term }); if (true)',
  ],
  ['election', 'needs all votes', 2, 'stable-leader', '2 * state.voters.length >', 'state.voters.length >='],
  ['election', 'takes half for a majority', 3, 'majority', 'voters.length >', 'voters.length >='],
  ['election', 'never steps down', 4, 'stable-leader', 'if (term < state.term)', 'if (term < state.term || state.leader === node.id)'],
  ['election', 'gives two nodes the same fixed timeout', 3, 'stable-leader', 'node.random(300, 600)', '300 + 100 * (node.id % 3)'],
  [
    'election',
    'follows a heartbeat of an old term',
    4,
    'stable-leader',
    'if (term < state.term)',
    "if (term < state.term && type !== 'heartbeat')",
  ],
  [
    'election',
    'backs off without a limit',
    4,
    'stable-leader',
    'vote(node, state, node.id);',
    'vote(node, state, node.id); state.tries = (state.tries ?? 0) + 1; node.setTimer(node.random(150, 300) * 2 ** state.tries);',
  ],
  ['election', 'counts a vote twice', 5, 'majority', ' && !state.voters.includes(from)', ''],
  ['election', 'counts votes of old terms', 5, 'election-safety', 'if (term < state.term)', "if (term < state.term && type !== 'vote')"],
  ['election', 'saves the term but not the vote', 6, 'election-safety', 'votedFor: candidate }', 'votedFor: null }'],
  ['election', 'saves nothing', 6, 'election-safety', '...saved, ', ''],
  ['bank', 'checks no balance', 1, 'overdraft', 'change < 0', 'change < -Infinity'],
  ['bank', 'keeps the last dollar', 1, 'wrong-refusal', 'change < 0', 'change <= 0'],
  ['bank', 'forgets the star of yield', 1, 'bad-argument', 'yield* log.read', 'yield log.read'],
  [
    'bank',
    'appends each side of a transfer alone',
    2,
    'atomic-transfer',
    append,
    "for (const each of events) yield* log.append([each]); return 'done';",
  ],
  ['bank', 'ignores the time', 3, 'past-balance', ' && atMs <= untilMs', ''],
  ['bank', 'leaves out an event at the very time', 3, 'past-balance', 'atMs <= untilMs', 'atMs < untilMs'],
  ['bank', 'appends without a condition', 4, 'overdraft', 'events, history.length', 'events'],
  ['bank', 'ignores a failed append', 4, 'lost-command', append, `${append} return 'done';`],
  ['bank', 'refuses after a conflict', 4, 'wrong-refusal', append, `${append} return 'refused';`],
  ['bank', 'retries without reading again', 4, 'no-answer', append, `for (;;) ${append}`],
  ['bank', 'reads without yield*', 1, 'bad-argument', 'yield* log.read', 'log.read'],
  ['bank', 'appends without yield*', 1, 'bad-argument', 'yield* log.append', 'log.append'],
  ['bank', 'takes the length from a second read', 4, 'overdraft', 'history.length', '(yield* log.read()).length'],
  ['bank', 'gives up after three conflicts', 4, 'wrong-refusal', 'for (;;) {', "for (let i = 0; ; i++) { if (i === 3) return 'refused';"],
  ['bank', 'looks for a retry only in recent events', 5, 'exactly-once', 'history.some', 'history.slice(-6).some'],
  [
    'bank',
    'drops the condition after a conflict',
    4,
    'overdraft',
    append,
    "if (yield* log.append(events, command.lost ? undefined : history.length)) return 'done'; command.lost = true;",
  ],
  [
    'bank',
    'looks for a retry in a separate read',
    5,
    'exactly-once',
    'const history = yield* log.read();\n      if (history',
    'const earlier = yield* log.read(), history = yield* log.read(); if (earlier',
  ],
  [
    'bank',
    'books one side of a transfer to the same account',
    2,
    'balance',
    'booked(command.to, 1)]',
    'booked(command.to, +(command.to !== command.from))]',
  ],
  ['bank', 'matches accounts by their beginning', 2, 'balance', 'event.account === account', 'event.account.startsWith(account)'],
  ['bank', 'takes the time 0 for no time', 3, 'past-balance', 'atMs <= untilMs', '(!untilMs || atMs <= untilMs)'],
  ['bank', 'gives up after ten conflicts', 4, 'wrong-refusal', 'for (;;) {', "for (let i = 0; ; i++) { if (i === 10) return 'refused';"],
  ['bank', 'looks for a retry only in the last 100 events', 5, 'exactly-once', 'history.some', 'history.slice(-100).some'],
  [
    'bank',
    'forgets an id after a day',
    5,
    'exactly-once',
    'history.some',
    'history.filter(({ atMs }) => atMs > history.at(-1).atMs - 864e5).some',
  ],
  ['bank', 'matches ids by their beginning', 4, 'lost-command', isBooked, 'event.commandId.startsWith(command.id)'],
  [
    'bank',
    'records a refusal without a condition, and repeats it',
    5,
    'wrong-refusal',
    'if (history.some',
    `const last = history.findLast(({ event }) => event.refused === command.id || event.commandId === command.id);
    if (last?.event.refused) return 'refused';
    if (!last && events.some(({ account, change }) => this.balance(history, account, Infinity) + change < 0)) {
      yield* log.append([{ refused: command.id }]);
      return 'refused';
    }
    if (history.some`,
  ],
  ['bank', 'books a retry again', 5, 'exactly-once', isBooked, 'false'],
  ['bank', 'refuses a retry', 5, 'wrong-refusal', `${isBooked})) return 'done'`, `${isBooked})) return 'refused'`],
];

/** `name` is a file of `examples/exercises`, without its ending. */
export async function loadExercise(name: string, from = '', to = ''): Promise<Exercise> {
  const text = readFileSync(join(root, 'examples', 'exercises', `${name}.ts`), 'utf8');
  expect(text).toContain(from);
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-exercise-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const [path, entry] = [join(folder, 'edited.mts'), new URL('../../src/api/exercises.ts', import.meta.url)];
  writeFileSync(path, text.replace(from, to).replace('lightcone/exercises', entry.href));
  return (await import(pathToFileURL(path).href)).default;
}

/** The number of the first stage that fails and the broken rule, or null. */
export function firstFailure(exercise: Exercise, seed = 1, mostRuns = Number.POSITIVE_INFINITY): readonly [number, string] | null {
  for (const [i, stage] of exercise.stages.entries()) {
    const failure = gradeStage(exercise, { ...stage, runs: Math.min(stage.runs, mostRuns) }, seed);
    if (failure !== null) return [i + 1, failure.violation.invariant];
  }
  return null;
}
