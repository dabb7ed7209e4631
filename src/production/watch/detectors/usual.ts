/** The detectors that every monitor has. */

import { agreementFails } from './agreement-fails.ts';
import { canaryRefused } from './canary-refused.ts';
import { clockOffset } from './clock-offset.ts';
import { contradiction } from './contradiction.ts';
import type { Detector } from './detector.ts';
import { lastingProblems } from './lasting-problems.ts';
import { lostWrite } from './lost-write.ts';
import { partition } from './partition.ts';
import { predictionMissed } from './prediction-missed.ts';
import { splitBrain } from './split-brain.ts';
import { spreadingInconsistency } from './spreading.ts';
import { staleInformation } from './stale-information.ts';

export const usualDetectors: readonly Detector[] = [
  splitBrain,
  lastingProblems,
  lostWrite,
  contradiction,
  spreadingInconsistency,
  agreementFails,
  canaryRefused,
  partition,
  staleInformation,
  clockOffset,
  predictionMissed,
];
