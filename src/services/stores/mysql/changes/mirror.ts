/** Lightcone's own session keeps its writes out of the binary log, so a second session has to repeat those writes on the replica. */
import type { Replica } from '../../shared/server.ts';
import { type ConnectMysql, connectOwnSession, type OwnSession } from './own-session.ts';

/** Opens the session on the replica. Before it runs statements, the session ends any lag and waits for the replica to catch up. */
export async function openMirror(replica: Replica, connect: ConnectMysql, isMariadb: boolean): Promise<OwnSession> {
  const session = await connectOwnSession(connect, 'READ COMMITTED', isMariadb);
  return async (statements) => {
    if (statements.length === 0) return [];
    replica.release();
    await replica.catchUp();
    return session(statements);
  };
}
