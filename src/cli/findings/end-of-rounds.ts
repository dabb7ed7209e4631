/** A search without `--quick` says when it has got as far as `--quick` would. */
import type { ComparisonCoverage } from '../../services/race-search/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import { counted } from '../shell/report.ts';
import type { Io } from '../shell/verb.ts';

/** Call the result after each experiment. */
export function announceEndOfRounds(args: Arguments, io: Io): (coverage: ComparisonCoverage, findings: number) => void {
  let isDue = !args.has('quick') && !args.has('only');
  return ({ rounds = [], hasEndedRounds }, findings) => {
    if (!isDue || !hasEndedRounds) return;
    isDue = false;
    const tried = rounds.reduce((sum, { done }) => sum + done, 0);
    const result = `${counted(tried, 'candidate')}, ${counted(findings, 'finding')}`;
    io[args.has('json') ? 'err' : 'out'](`The quick rounds are complete: ${result}. The search goes on.`);
  };
}
