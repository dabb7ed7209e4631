import { expect, test } from 'vitest';
import { exploreProtocol } from '../../../simulator/index.ts';
import { paxosMutantNamed } from './mutants/paxos-mutants.ts';
import { paxosWorld } from './paxos-world.ts';

test('a quorum too small is found by exploration alone', () => {
  const paxos = paxosMutantNamed('phase2-quorum-off-by-one')?.paxos;
  const { violation } = exploreProtocol({ ...paxosWorld(3, paxos), seed: 1, states: 60_000, walks: 400 });
  expect(violation?.property).toMatch(/state-machine-safety|no-broken-invariant/);
});
