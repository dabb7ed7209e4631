import { describe, expect, it } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { campaign, drawPlan, exploreProtocol, simulate } from '../../../simulator/index.ts';
import { crdtSubject } from './crdt.ts';
import { crdtWorld } from './crdt-world.ts';
import { type ReplicatedKind, replicatedKinds } from './kinds.ts';
import { crdtMutantsOf } from './mutants/crdt-mutants.ts';
import { syncModes } from './sync-protocols.ts';
import { neighboursOf, topologies } from './topology.ts';

describe.each(replicatedKinds)('$name', (kind) => {
  it('shows what its operations mean, under all faults', () => {
    const seeds = byLevel({ test: 2, all: 40 });
    const { failures, acknowledged, coverage } = campaign({ subject: crdtSubject(kind), seeds });
    expect(failures).toEqual([]);
    expect(acknowledged).toBeGreaterThan(25 * seeds);
    for (const goal of ['changed-at-once', 'removed-while-added']) expect(coverage.get(goal)).toBeGreaterThan(0);
  });

  it('does so in every order of arrival among two replicas', () => {
    expect(
      exploreProtocol({
        ...crdtWorld(kind, 2),
        seed: 1,
        ...byLevel({ test: { walks: 10, states: 500 }, all: { walks: 50, states: 2000 } }),
      }).violation,
    ).toBeNull();
  });
});

describe('the synchronisation of carts', () => {
  const cart = replicatedKinds.find(({ name }) => name === 'crdt:cart-add-wins') as ReplicatedKind;
  const mutant = crdtMutantsOf(cart.name).find(({ id }) => id === 'silent-context') as Pick<ReplicatedKind, 'create'>;
  const run = (kind: ReplicatedKind, seed: number, settings: { readonly [name: string]: string }) =>
    simulate(crdtSubject(kind), drawPlan(crdtSubject(kind), seed, { settings }));

  it('is drawn from every protocol and topology', () => {
    const drawn = Array.from({ length: 40 }, (_, seed) => drawPlan(crdtSubject(cart), seed + 1).settings);
    expect(new Set(drawn.map(({ sync }) => sync))).toEqual(new Set(['broadcast', ...syncModes]));
    expect(new Set(drawn.map(({ topology }) => topology))).toEqual(new Set(topologies));
  });

  it.each([
    ['lattice', 56],
    ['relay', 1],
  ])('by %s shows a merge that does not report a grown context (seed %i)', (sync, seed) => {
    expect(run({ ...cart, create: mutant.create }, seed, { sync }).violation?.invariant).toMatch(/^(meaning|strong-eventual-consistency)$/);
    expect(run(cart, seed, { sync }).violation).toBeNull();
  });

  it('refuses an unknown protocol', () => {
    expect(() => run(cart, 1, { sync: 'pigeon' })).toThrow(
      'the setting sync is one of broadcast, links, exchange, relay, lattice, not "pigeon"',
    );
  });

  it('connects the neighbours of each topology', () => {
    const neighbours = topologies.map((topology) => [1, 3].map((id) => neighboursOf(topology, id, [1, 2, 3, 4]).join('')));
    expect(neighbours).toEqual([
      ['234', '124'],
      ['234', '1'],
      ['2', '24'],
      ['24', '24'],
    ]);
  });
});
