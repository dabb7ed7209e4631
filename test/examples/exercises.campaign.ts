import { expect, it } from 'vitest';
import {
  type BankCommand,
  bankExercise,
  cartExercise,
  electionExercise,
  gradeStage,
  type Stage,
} from '../../src/protocols/exercises/index.ts';
import { createElection, designs } from './election-designs.ts';
import { displays } from './election-displays.ts';
import { firstFailure, loadExercise, mistakes } from './exercises.ts';

it.each(['cart', 'election', 'bank'])('the solution of the %s passes every stage, also with other seeds', async (name) => {
  const exercise = await loadExercise(`solutions/${name}`);
  for (const seed of [1, 101, 201, 301, 401]) expect(firstFailure(exercise, seed), `seed ${seed}`).toBeNull();
});

it.each(mistakes)('the %s that %s fails first in stage %i, by the rule %s', async (name, _mistake, stage, rule, from, to) => {
  expect(firstFailure(await loadExercise(`solutions/${name}`, from, to))).toEqual([stage, rule]);
});

it.each([
  ['election', 'has short timeouts', 'random(300, 600)', 'random(150, 300)'],
  ['election', 'has long timeouts', 'random(300, 600)', 'random(600, 1200)'],
  ['election', 'staggers its timeouts by id', 'node.random(300, 600)', '200 + 100 * node.id'],
  ['election', 'leads after a timeout of 0 ms', '+ 1) lead(node, state);', '+ 1) { state.leader = node.id; node.setTimer(0); }'],
  ['bank', 'records its refusals', "return 'refused';", "{ yield* log.append([{ refused: command.id }]); return 'refused'; }"],
])('the %s that %s passes too', async (name, _design, from, to) => {
  expect(firstFailure(await loadExercise(`solutions/${name}`, from, to))).toBeNull();
});

it('a bank may repeat a refusal that it has recorded, although the money has arrived since', async () => {
  const exercise = await loadExercise(
    'solutions/bank',
    "return 'refused';",
    `if (yield* log.append([{ refused: command.id }], history.length)) return 'refused';
    if (history.some(({ event }) => event.refused === command.id)) return 'refused';`,
  );
  const withdrawal = { node: 'n2', f: 'withdraw', key: '#1 ann', value: 50 };
  const operations = [
    { ...withdrawal, atMs: 50 },
    { ...withdrawal, f: 'deposit', key: '#2 ann', atMs: 400 },
    { ...withdrawal, atMs: 800 },
  ];
  const stage: Stage = { title: 'A late retry', hint: '', runs: 1, draw: () => ({ nodes: 3, durationMs: 2000, operations }) };
  expect(gradeStage(exercise, stage)?.violation).toBeUndefined();
});

it('an election that draws its timeout only once ties for ever', async () => {
  const exercise = await loadExercise(
    'solutions/election',
    'export default electionExercise(solution);',
    `const fixed = (node, { timeout }) => ({ ...node, random: () => timeout });
    export default electionExercise({
      start(node, saved) {
        const drawn = { timeout: node.random(300, 600) };
        return { ...solution.start(fixed(node, drawn), saved), ...drawn };
      },
      onTimeout: (node, state) => solution.onTimeout(fixed(node, state), state),
      onMessage: (node, state, ...rest) => solution.onMessage(fixed(node, state), state, ...rest),
    });`,
  );
  for (const seed of [1, 101]) expect(firstFailure(exercise, seed), `seed ${seed}`).toEqual([2, 'stable-leader']);
});

const changeOf = (command: BankCommand, account: string): number => {
  if (command.type === 'transfer') return command.amount * (Number(command.to === account) - Number(command.from === account));
  return command.account !== account ? 0 : command.type === 'deposit' ? command.amount : -command.amount;
};
const payerOf = (command: BankCommand): string => (command.type === 'transfer' ? command.from : command.account);

it.each([
  ['the oldest open request', 1],
  ['all open requests', Number.POSITIVE_INFINITY],
])('a bank passes whose tellers decide %s, whoever made it', (_title, most) => {
  const exercise = bankExercise<{ command: BankCommand; result: 'done' | 'refused' | null }>({
    *handle(own, log) {
      yield* log.append([{ command: own, result: null }]);
      for (;;) {
        const history = [...(yield* log.read())];
        const { length } = history;
        const resultOf = ({ id }: BankCommand) => history.find(({ event }) => event.command.id === id && event.result)?.event.result;
        const answer = resultOf(own);
        if (answer) return answer;
        for (const { command } of history.map(({ event }) => event)) {
          if (resultOf(command) || history.length - length >= most) continue;
          const isShort = this.balance(history, payerOf(command), Infinity) + changeOf(command, payerOf(command)) < 0;
          history.push({ atMs: 0, event: { command, result: isShort ? 'refused' : 'done' } });
        }
        yield* log.append(
          history.slice(length).map(({ event }) => event),
          length,
        );
      }
    },
    balance: (history, account, untilMs) =>
      history.reduce(
        (sum, { atMs, event }) => sum + (atMs <= untilMs && event.result === 'done' ? changeOf(event.command, account) : 0),
        0,
      ),
  });
  for (const seed of [1, 101]) expect(firstFailure(exercise, seed), `seed ${seed}`).toBeNull();
});

it('a livelock between tellers fails as no-answer before the log has 400 events', () => {
  let longest = 0;
  const exercise = bankExercise<{ command: BankCommand; position: number }>({
    *handle(command, log) {
      for (;;) {
        const history = yield* log.read();
        longest = Math.max(longest, history.length);
        if (history.some(({ event }, i) => event.command.id === command.id && event.position === i)) return 'done';
        if (this.balance(history, payerOf(command), Infinity) + changeOf(command, payerOf(command)) < 0) return 'refused';
        yield* log.append([{ command, position: history.length }]);
      }
    },
    balance: (history, account, untilMs) =>
      history.reduce(
        (sum, { atMs, event }, i) => sum + (atMs <= untilMs && event.position === i ? changeOf(event.command, account) : 0),
        0,
      ),
  });
  expect(firstFailure(exercise)).toEqual([4, 'no-answer']);
  expect(longest).toBeLessThan(400);
});

it('an election that counts votes of old terms fails also with long timeouts', async () => {
  const exercise = await loadExercise(
    'solutions/election',
    'export default electionExercise(solution);',
    `const slow = (node) => ({ ...node, random: () => node.random(1000, 2000) });
    export default electionExercise({
      start: (node, saved) => solution.start(slow(node), saved),
      onTimeout: (node, state) => solution.onTimeout(slow(node), state),
      onMessage: (node, state, from, { type, term }) =>
        solution.onMessage(slow(node), state, from, { type, term: type === 'vote' && state.votedFor === node.id ? state.term : term }),
    });`,
  );
  for (const seed of [1, 101]) expect(firstFailure(exercise, seed), `seed ${seed}`).toEqual([5, 'election-safety']);
});

it('an election whose nodes take turns, and vote without being asked, passes too', () => {
  type State = { term: number; leader: number | null; voters: number[] };
  const exercise = electionExercise<State, { term: number; leads: boolean }, null>({
    start(node) {
      node.setTimer(node.random(300, 600));
      return { term: 0, leader: null, voters: [] };
    },
    onTimeout(node, state) {
      const leads = state.leader === node.id;
      if (!leads) Object.assign(state, { term: state.term + 1, leader: null, voters: [] });
      for (const to of node.others) node.send(to, { term: state.term, leads });
      node.setTimer(leads ? 100 : node.random(300, 600));
    },
    onMessage(node, state, from, { term, leads }) {
      const nodes = node.others.length + 1;
      const candidate = 1 + (term % nodes);
      if (term < state.term) return;
      if (term > state.term) {
        Object.assign(state, { term, leader: null, voters: [] });
        node.send(candidate, { term, leads: false });
      }
      state.voters = [...new Set([...state.voters, node.id, from])];
      if (leads || (candidate === node.id && 2 * state.voters.length > nodes)) state.leader = candidate;
      node.setTimer(state.leader === node.id ? 1 : node.random(300, 600));
    },
  });
  expect(firstFailure(exercise)).toBeNull();
});

it('a pre-vote from which no node learns the newer term leaves a majority without a leader', () => {
  expect(firstFailure(createElection('pre-vote', 'tells nobody its term in a pre-vote'))?.[1]).toBe('stable-leader');
});

it.each([7, 19])('an election passes whose leader wins a new term after every %i heartbeats', (beats) => {
  type State = { term: number; leader: number | null; promised: number; voters: number[]; beats: number };
  const exercise = electionExercise<State, { type: 'ask' | 'vote' | 'heartbeat'; term: number }, number>({
    start(node, promised) {
      node.setTimer(node.random(300, 600));
      return { term: 0, leader: null, promised: promised ?? 0, voters: [], beats: 0 };
    },
    onTimeout(node, state) {
      const leads = state.leader === node.id;
      const stands = !leads || ++state.beats % beats === 0;
      if (stands) Object.assign(state, { promised: state.promised + 1, voters: [node.id], leader: leads ? node.id : null });
      node.save(state.promised);
      for (const to of node.others) node.send(to, stands ? { type: 'ask', term: state.promised } : { type: 'heartbeat', term: state.term });
      node.setTimer(leads ? 100 : node.random(300, 600));
    },
    onMessage(node, state, from, { type, term }) {
      if (term < state.promised + Number(type === 'ask')) return;
      if (type === 'vote') {
        if (state.voters.includes(node.id)) state.voters = [...new Set([...state.voters, from])];
        if (2 * state.voters.length <= node.others.length + 1) return;
        Object.assign(state, { term, leader: node.id, voters: [] });
        return node.setTimer(1);
      }
      Object.assign(state, { promised: term, voters: [], leader: type === 'heartbeat' || state.leader === from ? from : null });
      node.save(term);
      if (type === 'ask') node.send(from, { type: 'vote', term });
      else state.term = term;
      node.setTimer(node.random(300, 600));
    },
  });
  for (const seed of [1, 101]) expect(firstFailure(exercise, seed), `seed ${seed}`).toBeNull();
});

it.each(designs)('a correct election (%s) passes', (design) => {
  for (const seed of [1, 101]) expect(firstFailure(createElection(design), seed), `seed ${seed}`).toBeNull();
});

it.each(displays)('an election that shows its term %s passes if it is correct, and fails if it is not', (display) => {
  for (const design of designs) {
    expect(firstFailure(createElection(design, undefined, display)), design).toBeNull();
    for (const [mistake, stage] of [
      ['takes half for a majority', 3],
      ['keeps the votes of an earlier term', 4],
      ['needs only two votes once it has followed a leader', 4],
      ['counts a vote twice', 5],
      ['counts stale votes', 5],
      ['votes in an older term', 7],
    ] as const) {
      const exercise = createElection(design, mistake, display);
      const rule = gradeStage(exercise, exercise.stages[stage - 1] as Stage)?.violation.invariant;
      expect(['majority', 'election-safety'], `${design}, ${mistake}`).toContain(rule);
    }
  }
});

it('an election passes in which the voters collect the votes, and one of them tells the winner', () => {
  type Saved = { term: number; choice: number | null };
  type State = Saved & { leader: number | null; voters: number[] };
  const exercise = electionExercise<State, { term: number; choice: number; voters: number[]; leads?: true }, Saved>({
    start(node, saved) {
      node.setTimer(node.random(300, 600));
      return { term: 0, choice: null, ...saved, leader: null, voters: [] };
    },
    onTimeout(node, state) {
      const leads = state.leader === node.id;
      if (!leads) Object.assign(state, { term: state.term + 1, choice: node.id, leader: null, voters: [node.id] });
      node.save({ term: state.term, choice: state.choice });
      for (const to of node.others) node.send(to, { term: state.term, choice: node.id, voters: [node.id], ...(leads && { leads }) });
      node.setTimer(leads ? 100 : node.random(300, 600));
    },
    onMessage(node, state, from, { term, choice, voters, leads }) {
      if (term < state.term) return;
      if (term > state.term) {
        Object.assign(state, { term, choice, leader: null, voters: [] });
        node.save({ term, choice });
      }
      if (leads) state.leader = from;
      if (leads || state.voters.length === 0) node.setTimer(node.random(300, 600));
      if (state.leader !== null || choice !== state.choice) return;
      const known = state.voters.length;
      state.voters = [...new Set([...state.voters, ...voters, node.id])];
      const hasWon = 2 * state.voters.length > node.others.length + 1;
      if (hasWon && choice === node.id) {
        state.leader = node.id;
        node.setTimer(1);
      } else if (state.voters.length > known)
        for (const to of hasWon ? [choice] : node.others.filter((id) => id !== choice))
          node.send(to, { term, choice, voters: state.voters });
    },
  });
  for (const seed of [1, 101]) expect(firstFailure(exercise, seed), `seed ${seed}`).toBeNull();
});

it.each([
  ['pre-vote', 'counts stale votes', 5],
  ['plain', 'votes in an older term', 7],
  ['pre-vote', 'votes in an older term', 7],
  ['plain', 'saves the term, sends the vote, then saves it', 7],
  ['pre-vote', 'saves the term, sends the vote, then saves it', 7],
  ['ticks', 'saves the term, sends the vote, then saves it', 7],
  ['ticks', 'does not save its own vote', 7],
  ['plain', 'saves its own vote after it asks', 7],
  ['pre-vote', 'saves its own vote after it asks', 7],
  ['pre-vote', 'clears its vote in a pre-vote', 7],
  ['check-quorum', 'clears its vote when it steps down', 7],
] as const)('an election (%s) that %s gets two leaders in stage %i', (design, mistake, stage) => {
  const exercise = createElection(design, mistake);
  for (const seed of [1, 101, 201])
    expect(gradeStage(exercise, exercise.stages[stage - 1] as Stage, seed)?.violation.invariant, `seed ${seed}`).toBe('election-safety');
});

it.each([
  ['passes if it keeps all tombstones', Number.POSITIVE_INFINITY, null],
  ['fails if it keeps only ten tombstones', 10, [6, 'lost-removal']],
])('a cart of tagged units %s', (_title, kept, failure) => {
  const union = (a: string[], b: string[]): string[] => [...new Set([...a, ...b])];
  const exercise = cartExercise<{ units: string[]; removed: string[] }>({
    empty: () => ({ units: [], removed: [] }),
    add: ({ units, removed }, item, device) => ({ units: [...units, `${item} ${device} ${units.length}`], removed }),
    remove: ({ units, removed }, item) => ({ units, removed: [...removed, ...units.filter((unit) => unit.startsWith(item))] }),
    merge: (a, b) => ({ units: union(a.units, b.units), removed: union(a.removed, b.removed).slice(-kept) }),
    items: ({ units, removed }) =>
      Object.fromEntries(
        ['milk', 'eggs'].map((item) => [item, units.filter((unit) => unit.startsWith(item) && !removed.includes(unit)).length]),
      ),
  });
  expect(firstFailure(exercise)).toEqual(failure);
});
