import { describe, expect, it } from 'vitest';
import { drawPlan, simulate } from '../../../simulator/index.ts';
import { crdtSubject } from './crdt.ts';
import { type ReplicatedKind, replicatedKinds } from './kinds.ts';
import { type CrdtMutant, crdtMutantsOf } from './mutants/crdt-mutants.ts';
import { syncModes } from './sync-protocols.ts';
import { topologies } from './topology.ts';

describe.each(replicatedKinds)('$name', (kind) => {
  it.each(syncModes)('shows what its operations mean when it is synchronised by %s, in every topology', (sync) => {
    const subject = crdtSubject(kind);
    for (let seed = 1; seed <= 24; seed++) {
      const topology = topologies[seed % topologies.length] as string;
      expect(simulate(subject, drawPlan(subject, seed, { settings: { sync, topology } })).violation, `seed ${seed}`).toBeNull();
    }
  });
});

it('exchanges of Replication show a merge that does not report a grown context', () => {
  const cart = replicatedKinds.find(({ name }) => name === 'crdt:cart-add-wins') as ReplicatedKind;
  const { create } = crdtMutantsOf(cart.name).find(({ id }) => id === 'silent-context') as CrdtMutant;
  const subject = crdtSubject({ ...cart, create });
  let invariant: string | undefined;
  for (let seed = 1; seed <= 1000 && invariant === undefined; seed++)
    invariant = simulate(subject, drawPlan(subject, seed, { settings: { sync: 'exchange' } })).violation?.invariant;
  expect(invariant).toMatch(/^(meaning|strong-eventual-consistency)$/);
});
