/** The correct vote, for `lightcone validate`. */
import { VotingHarness } from './harness.ts';

export default await VotingHarness.start('relaying');
