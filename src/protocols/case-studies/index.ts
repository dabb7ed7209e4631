export { caseStudies, failurePatterns } from './all-studies.ts';
export { byzantine } from './patterns/byzantine.ts';
export { byzantineFailure, lyingRaft } from './patterns/byzantine-failure.ts';
export { cascade } from './patterns/cascade.ts';
export { consensusTimeouts, SLOW_LINK_US, slowRaft, slowRaftSettings } from './patterns/consensus-timeouts.ts';
export { informationLag } from './patterns/information-lag.ts';
export { splitBrain } from './patterns/split-brain.ts';
export { failover, nameActions } from './protocols/failover.ts';
export { priceFeed } from './protocols/price-feed.ts';
export { answer, callOf, scriptedClient } from './protocols/scripted-client.ts';
export { shop } from './protocols/shop.ts';
export { partition, runScript, type ScriptedRun } from './scripted-run.ts';
export { bitcoinFork, memos } from './studies/bitcoin-fork.ts';
export { discovery } from './studies/discovery.ts';
export { overselling } from './studies/overselling.ts';
export { splitControlPlane } from './studies/split-control-plane.ts';
export { twoPrimaries } from './studies/two-primaries.ts';
export {
  type ChainPicture,
  type ClusterPicture,
  type CurvePicture,
  isShown,
  type MinedBlock,
  type Picture,
  type Study,
  type StudyRun,
  withoutMarks,
} from './study.ts';
