import { describe, expect, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { exploreProtocol } from '../../../simulator/index.ts';
import { pbftWorld } from './pbft-world.ts';

describe('exploring PBFT', () => {
  test('four replicas, as far as a small budget goes: nothing is found, and what was cut short is not called a pass', () => {
    const result = exploreProtocol({
      ...pbftWorld(4),
      seed: 1,
      ...byLevel({ test: { states: 50, walks: 1 }, all: { states: 1_000, walks: 3 } }),
    });
    expect([result.verdict, result.violation]).toEqual(['unknown', null]);
    expect(result.parts.map(({ strategy }) => strategy)).toContain('random');
  });

  test('one replica alone is seen in full', () => {
    const result = exploreProtocol({ ...pbftWorld(1), seed: 1, states: 20_000, walks: 20 });
    expect(result.violation).toBeNull();
    expect(result.parts.filter(({ role }) => role === 'cover').map(({ verdict }) => verdict)).toEqual(['pass']);
  });
});
