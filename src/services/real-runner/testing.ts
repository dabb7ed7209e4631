/** The parts of the runner that the helpers of tests put together themselves. */
export { ProcessView } from './fence/process-view.ts';
export { startKeeper } from './keeper/keeper.ts';
export { Authority } from './network/certificates.ts';
export { SessionPool } from './parallel/session-pool.ts';
export { openRunner } from './run/runner.ts';
export { Session } from './run/session.ts';
export { queryOn } from './servers/mysql/backend.ts';
export { type Proxied, startUsersServer } from './servers/mysql/testing.ts';
export { openServer } from './servers/open-server.ts';
export { startOnEmptyCluster } from './servers/postgres/empty-cluster.ts';
export type { DatabaseServer } from './servers/server.ts';
export { createServerFolder, requireServer, startServer } from './servers/temporary-server.ts';
