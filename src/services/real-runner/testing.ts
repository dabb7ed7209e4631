/** The parts of the runner that the helpers of tests put together themselves. */

export { ProcessView } from './fence/process-view.ts';
export { type RunningKeeper, startKeeper } from './keeper/keeper.ts';
export { Authority } from './network/certificates.ts';
export { LONGEST_POLL_PAUSE_MS, SLOWEST_POLL_MS } from './network/routine.ts';
export { LONGEST_SILENCE_MS } from './own-tests/test-run.ts';
export { SessionPool } from './parallel/session-pool.ts';
export { PATIENCE } from './run/caller.ts';
export { LONGEST_IDLE_MS, LONGEST_START_MS } from './run/instance.ts';
export { LAG_MS, LONG_WAIT_MS, LONGEST_STALL_MS, openRunner, RECOVERY_MS, RealRunner } from './run/runner.ts';
export { SetupStore } from './run/saved-setup.ts';
export { LONGEST_PREPARE_MS, Session } from './run/session.ts';
export { LONGEST_STEP_MINUTES } from './run/setup.ts';
