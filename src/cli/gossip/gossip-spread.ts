/** `lightcone gossip spread`: how long news takes in a group of any size, simulated and by the formula. */
import { exitCodes } from '../../base/core/index.ts';
import { gossipRounds } from '../../production/plan/index.ts';
import { spread } from '../../protocols/gossip/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import { figure, wrapped } from '../shell/report.ts';
import type { Io } from '../shell/verb.ts';

const RUNS = 11;
const EXCHANGE_EVERY = 10;

export function spreadNews(args: Arguments, io: Io): number {
  const members = args.integer('members') ?? 1000;
  const fanout = args.integer('fanout') ?? 3;
  const loss = args.integer('loss') ?? 0;
  const runs = Array.from({ length: RUNS }, (_, i) =>
    spread({ members, fanout, lossPpm: loss * 10_000, exchangeEvery: loss > 0 ? EXCHANGE_EVERY : 0, seed: i + 1 }),
  ).sort((a, b) => a.rounds - b.rounds);
  const { rounds, messages } = runs[RUNS >> 1] as (typeof runs)[number];
  const expected = Math.ceil(gossipRounds({ members, fanout }));
  if (args.has('json')) {
    io.out(JSON.stringify({ members, fanout, loss, rounds, messages, expected, runs: RUNS }));
    return exitCodes.pass;
  }
  const lost = loss === 0 ? '' : `, and ${loss} % of the messages are lost`;
  io.out(wrapped(`${figure(members)} members. Each that knows the news tells ${fanout} others in a round${lost}.`, '', io.width));
  io.out(`All know after ${rounds} rounds and ${figure(messages)} messages (median of ${RUNS} runs).`);
  if (loss === 0) io.out(`The formula says ${expected} rounds.`);
  return exitCodes.pass;
}
