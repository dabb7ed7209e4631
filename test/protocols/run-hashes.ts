/** The first runs of each simulated protocol, as one hash. A change that alters no behaviour keeps it. */
import { expect, it } from 'vitest';
import { RollingHash } from '../../src/base/core/index.ts';
import { protocolNamed, protocolNames } from '../../src/cli/testing.ts';
import { drawPlan, simulate } from '../../src/simulator/index.ts';

/** Defines one test for each protocol. `-t raft` compares one protocol, and `-u` records new hashes. */
export function testRunHashes(seeds: number): void {
  it.each(protocolNames)('%s runs as recorded', async (name) => {
    const protocol = protocolNamed(name);
    await protocol.load?.();
    const subject = protocol.subject();
    const all = new RollingHash();
    for (let seed = 1; seed <= seeds; seed++) {
      const { hash, violation } = simulate(subject, drawPlan(subject, seed));
      expect(violation, `seed ${seed}`).toBeNull();
      all.word(Number.parseInt(hash.slice(8), 16));
    }
    expect(all.toString()).toMatchSnapshot();
  });
}
