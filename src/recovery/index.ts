export { openCluster, recoverableForms } from './clusters.ts';
export { applyPlan, stepsOf, undoOf, undoPlan } from './executor.ts';
export { type HostCommands, parseHostCommands } from './host-commands.ts';
export type { Journal, JournalRecord } from './journal.ts';
export { losersOf, planOf, type RecoveryPlan, winnerOf } from './plan.ts';
export { lockFolder, type RecoveryFolder, recoveriesIn } from './recovery-folder.ts';
export { fingerprintOf, movedBy, refusal, type Side, type Situation } from './situation.ts';
export type { Assessment, Prevention, RecoverableCluster, SavedWrites } from './step.ts';
export { printable, type Surroundings } from './step-context.ts';
