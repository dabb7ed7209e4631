/**
 * The first 200 runs of each simulated protocol, as one hash. A change that alters no behaviour keeps it. `npm run
 * test:all -- test/run-hashes -t raft` compares one protocol, and `-u` records new hashes.
 */
import { expect, it } from 'vitest';
import { protocolNamed, protocolNames } from '../../src/cli/testing.ts';
import { RollingHash } from '../../src/core/index.ts';
import { drawPlan, simulate } from '../../src/simulation/index.ts';

const SEEDS = 200;

it.each(protocolNames)('%s runs as recorded', async (name) => {
  const protocol = protocolNamed(name);
  await protocol.load?.();
  const subject = protocol.subject();
  const all = new RollingHash();
  for (let seed = 1; seed <= SEEDS; seed++) all.word(Number.parseInt(simulate(subject, drawPlan(subject, seed)).hash.slice(8), 16));
  expect(all.toString()).toMatchSnapshot();
});
