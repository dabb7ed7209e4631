/** Asks MySQL or MariaDB servers for their part of the replication graph, all at the same time. It only reads. */

import { Broken, loadMysql, MysqlSession, Refused, type ServerAddress } from '../../../../clusters/adapters/index.ts';
import { steadyUnixTime } from '../../polling/steady-time.ts';
import type { Silence } from '../../polling/view.ts';
import { KeptSession } from '../kept-session.ts';
import { silenceOf, turnsClientsAway, unexpectedError } from '../silence.ts';
import type { Asking } from '../watched-system.ts';
import { type MysqlStatus, readMysqlStatus } from './status.ts';
import type { MysqlReport } from './topology.ts';
import { MysqlViews } from './views.ts';

/** Errors that are the watcher's own, in words that follow the server's name. */
const refusals: { readonly [code: string]: string } = {
  NO_MYSQL2: 'cannot be asked, because the package mysql2 does not load: install Lightcone again',
  LOGIN_UNSUPPORTED: 'wants a way to log in that `watch` does not have',
  NOT_MYSQL: 'is not a server of this kind',
  MYSQL_1042: 'cannot look up the name of this host',
  MYSQL_1043: "refuses the watcher's handshake",
  MYSQL_1044: 'refuses this user',
  MYSQL_1045: 'refuses this user and password (MYSQL_PWD), or this user must use TLS',
  MYSQL_1698: 'refuses this user over the network',
  MYSQL_1129: 'has blocked this host after too many connection errors (max_connect_errors)',
  MYSQL_1130: 'has no account for this host',
  MYSQL_1184: "has ended this user's login (init_connect)",
  MYSQL_1203: 'allows this user no more connections',
  MYSQL_1226: 'allows this user no more connections or queries',
  MYSQL_1251: 'wants a way to log in that `watch` does not have',
  MYSQL_1275: 'refuses the old password format of this user',
  MYSQL_1524: "has not loaded this user's authentication plugin",
  MYSQL_1820: 'says that the password of this user has expired',
  MYSQL_1862: 'says that the password of this user has expired',
  MYSQL_3118: 'has locked this account',
  MYSQL_3159: 'wants encryption (ssl-mode=VERIFY_IDENTITY)',
  MYSQL_3955: 'has locked this account after failed logins',
  MYSQL_4150: 'has locked this account after failed logins',
  MYSQL_4151: 'has locked this account',
};

/** Errors that every new client gets. */
const outages: { readonly [code: string]: string } = {
  MYSQL_1040: 'takes no more connections',
  MYSQL_1053: 'is shutting down',
  MYSQL_1135: 'cannot start a thread for a new connection',
  MYSQL_3032: 'is in offline_mode',
};

function silenceAfter(node: string, code: string, isLogin: boolean): Silence {
  const [refusal, outage] = [refusals[code], outages[code]];
  if (refusal !== undefined) return { node, silence: refusal, cause: 'watcher' };
  if (outage !== undefined) return { node, silence: outage, cause: 'full' };
  const isServers = /^MYSQL_\d+$/.test(code);
  if (isLogin && (isServers || code === 'CONNECTION_LOST')) return turnsClientsAway(node, code);
  return isServers ? unexpectedError(node, code) : silenceOf(node, code);
}

function otherKindOfCluster({ values }: MysqlStatus): string | null {
  if (values.wsrep_on === 'ON') return 'Galera';
  return (values.group_replication_group_name ?? '') === '' ? null : 'Group Replication';
}

function limitIn({ code }: Refused): 'server' | 'user' | null {
  if (code === 'MYSQL_1040') return 'server';
  return code === 'MYSQL_1203' || code === 'MYSQL_1226' ? 'user' : null;
}

async function ask({ node, user }: ServerAddress, session: KeptSession<MysqlSession>, timeoutMs: number): Promise<MysqlReport | Silence> {
  try {
    // Loading the driver is not the server's time.
    await loadMysql();
    const status = await session.poll(timeoutMs, readMysqlStatus);
    const kind = otherKindOfCluster(status);
    return kind === null ? { node, user, status } : { node, silence: `runs ${kind}, which \`watch\` cannot judge`, cause: 'watcher' };
  } catch (error) {
    if (error instanceof Broken || error instanceof Refused) return silenceAfter(node, error.code, session.hasFailedAtLogin);
    throw error;
  }
}

/** Keeps a connection to each server until it is closed, and remembers what moved between two observations. */
export function mysqlCollector(servers: readonly ServerAddress[]): Required<Pick<Asking, 'look' | 'close'>> {
  const views = new MysqlViews();
  const kept = servers.map((server) => ({
    server,
    session: new KeptSession({ open: (timeLeft) => MysqlSession.connect(server, timeLeft), limitIn }),
  }));
  return {
    look: async (timeoutMs) =>
      views.of(await Promise.all(kept.map(({ server, session }) => ask(server, session, timeoutMs))), steadyUnixTime()),
    close: async () => void (await Promise.all(kept.map(({ session }) => session.close()))),
  };
}
