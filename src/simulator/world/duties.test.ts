/** The conformance suite of hosts on the simulated world. */
import { expect, test } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { HostWitness } from '../../base/core/testing.ts';
import type { FaultKind } from '../../verdicts/scenario/index.ts';
import { type AnyNode, drawPlan, Invariants, type Subject, simulate } from '../index.ts';

const faults: readonly FaultKind[] = [
  'kill',
  'power-loss',
  'torn-write',
  'pause',
  'partition',
  'clock-jump',
  'clock-drift',
  'slow-disk',
  'disk-full',
];

test('nodes find every duty kept, under crashes, pauses, full disks and clocks that are set', () => {
  const inputs = new Map<string, number>();
  for (let seed = 1; seed <= byLevel({ test: 15, all: 60 }); seed++) {
    let witness = new HostWitness(seed, [1]);
    const subject: Subject = {
      name: 'duties',
      version: 1,
      message: HostWitness.message as Subject['message'],
      record: HostWitness.record as Subject['record'],
      timers: HostWitness.timers,
      model: null,
      goals: [],
      tolerates: () => faults,
      drawSettings: () => ({}),
      create: (id) => witness.create(id) as AnyNode,
      client: () => null,
      load: () => null,
      invariants: () =>
        new (class extends Invariants {
          override clockJumped(id: number): void {
            witness.clockSet(id);
          }
        })(),
    };
    const plan = drawPlan(subject, seed);
    witness = new HostWitness(
      seed,
      Array.from({ length: plan.nodes }, (_, i) => i + 1),
    );
    expect(simulate(subject, { ...plan, liveness: null }, { maxSteps: 20_000 }).violation, `seed ${seed}`).toBeNull();
    for (const [kind, count] of witness.inputs) inputs.set(kind, (inputs.get(kind) ?? 0) + count);
  }
  for (const kind of ['start', 'message', 'timer', 'persisted', 'loaded', 'signed', 'verified', 'clock'])
    expect(inputs.get(kind) ?? 0, kind).toBeGreaterThan(10);
});
