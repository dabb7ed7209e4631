/** The own session keeps its writes out of the binary log, so a replica needs the same writes from a session of its own. */
import type { Replica } from '../../shared/server.ts';
import { type ConnectMysql, connectOwnSession, type OwnSession } from './own-session.ts';

/** The session's statements run after the replica has applied all commits, so they end a lag. */
export async function openMirror(replica: Replica, connect: ConnectMysql, isMariadb: boolean): Promise<OwnSession> {
  const session = await connectOwnSession(connect, 'READ COMMITTED', isMariadb);
  return async (statements) => {
    if (statements.length === 0) return [];
    replica.release();
    await replica.catchUp();
    return session(statements);
  };
}
