/** The faults that come from the clients' load. */
import type { FaultKindDefinition } from '../fault-kind.ts';
import { always } from './conditions.ts';

const BURST_EVERY_SEEDS = 5;

export const burst: FaultKindDefinition = {
  isPossible: always,
  theme: null,
  draw: null,
  addToSeed(draft) {
    draft.hasBurst = draft.seed % BURST_EVERY_SEEDS === 3 || draft.kinds.length === 1;
  },
  effects: {},
};
