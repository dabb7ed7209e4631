import { describe, expect, it, test } from 'vitest';
import { byLevel } from '../../../../test/support/level.ts';
import { campaign } from '../../../simulator/index.ts';
import { guarantees } from '../index.ts';
import { causalBroadcast, causalStore } from './index.ts';

describe.each([causalBroadcast, causalStore])('$name', (protocol) => {
  it('keeps its promises while links are cut, nodes restart and clocks jump', () => {
    const { failures } = campaign({ subject: protocol.subject(), seeds: byLevel({ test: 3, all: 20 }) });
    expect(failures.map(({ seed, result }) => [seed, result.violation?.message])).toEqual([]);
  });

  it('is seen in every run of a small world', () => {
    const world = { nodes: 3, mutant: undefined, seed: 1, walks: 0, onPart: () => {}, expired: () => false };
    const { verdict, violation } = protocol.explore(world);
    expect([violation, verdict]).toEqual([null, 'pass']);
  });
});

test.each(guarantees)('%s is judged by itself: a region that ignores tokens breaks it', (name) => {
  const broken = campaign({ subject: causalStore.subject('ignores-tokens'), seeds: 100, settings: { guarantees: name } });
  expect(broken.failures[0]?.result.violation?.invariant).toBe(name);
});
