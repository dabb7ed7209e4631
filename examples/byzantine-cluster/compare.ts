/** Tests both votes with one liar among four nodes. The naive one fails. */
import { VotingHarness } from './harness.ts';

for (const protocol of ['relaying', 'naive'] as const) {
  const harness = await VotingHarness.start(protocol);
  const { verdict, target, reason, attemptsWithLies, consensusAttempts } = await harness.testByzantineFaultTolerance(1);
  console.log(`${verdict} ${target}: lies in ${attemptsWithLies} of ${consensusAttempts} attempts`);
  if (reason !== undefined) console.log(`  ${reason}`);
}
