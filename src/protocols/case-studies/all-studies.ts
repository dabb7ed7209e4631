/** Every study by its name. Calling one runs it. */
import { byzantine } from './patterns/byzantine.ts';
import { cascade } from './patterns/cascade.ts';
import { consensusTimeouts } from './patterns/consensus-timeouts.ts';
import { informationLag } from './patterns/information-lag.ts';
import { splitBrain } from './patterns/split-brain.ts';
import { bitcoinFork } from './studies/bitcoin-fork.ts';
import { discovery } from './studies/discovery.ts';
import { overselling } from './studies/overselling.ts';
import { splitControlPlane } from './studies/split-control-plane.ts';
import { twoPrimaries } from './studies/two-primaries.ts';
import type { Study } from './study.ts';

type Studies = { readonly [name: string]: () => Study };

export const caseStudies: Studies = {
  'bitcoin-fork': bitcoinFork,
  overselling,
  'split-control-plane': splitControlPlane,
  'two-primaries': twoPrimaries,
  discovery,
};

export const failurePatterns: Studies = {
  'information-lag': informationLag,
  'split-brain': splitBrain,
  'consensus-timeouts': consensusTimeouts,
  byzantine,
  cascade,
};
