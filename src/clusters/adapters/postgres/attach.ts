/**
 * Attaches to running PostgreSQL servers, one of which is the primary. The run's tables are in a schema of their own,
 * and are deleted with it. Lightcone logs in as the given user, so it sees only what every user may see.
 */
import { LightconeError } from '../../../base/core/index.ts';
import { AttachedNodes } from '../attached-nodes.ts';
import { quietly } from '../completion.ts';
import { always } from '../patience.ts';
import { Reconnecting } from '../reconnecting.ts';
import type { AttachContext, AttachedSystem, Endpoint, ObservedBelief } from '../system.ts';
import { postgresClient } from './client.ts';
import type { Login } from './login.ts';
import { Postgres } from './protocol.ts';
import { SCHEMA } from './workloads.ts';

const OBSERVE_MS = 2000;
const ROLE = `SELECT pg_is_in_recovery(),
  pg_wal_lsn_diff(CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_lsn() END, '0/0')`;

/** The server that accepts writes. Throws LC_ENVIRONMENT. */
async function findPrimary(nodes: AttachedNodes, observers: Reconnecting<Postgres, string>): Promise<Postgres> {
  let reason = 'none of them takes writes';
  for (const node of nodes.names) {
    try {
      const server = await observers.get(node);
      if (await server.takesWrites()) return server;
    } catch (error) {
      reason = nodes.describeFailure(node, error);
    }
  }
  throw new LightconeError('LC_ENVIRONMENT', `postgres: it cannot be attached to: ${reason}`, {});
}

export async function attachPostgres(context: AttachContext): Promise<AttachedSystem> {
  const nodes = new AttachedNodes('postgres', context);
  const schema = context.prefix;
  const { user = 'postgres', password } = context.endpoints.find((one) => one.user !== undefined) ?? ({} as Partial<Endpoint>);
  const named = context.endpoints.find((one) => one.database !== undefined)?.database;
  const database = named ?? (typeof context.settings.database === 'string' ? context.settings.database : 'postgres');
  const login: Login = { user, database, schema, ...(password === undefined ? {} : { password }) };
  const observers = new Reconnecting((node: string) => Postgres.connect(nodes.endpoint(node), always(OBSERVE_MS), login));
  const primary = await findPrimary(nodes, observers);
  const { rows } = await primary.query('SHOW server_version');
  await primary.query(`BEGIN; CREATE SCHEMA ${schema}; ${SCHEMA}; COMMIT`);
  return {
    version: rows[0]?.[0] ?? 'unknown',
    async client(options) {
      const others = nodes.names.filter((node) => node !== options.node);
      const routes = await Promise.all([options.node, ...others].map((node) => nodes.way(options, nodes.endpoint(node))));
      return postgresClient(routes, options, context.settings, login);
    },
    ready: (timeoutMs) =>
      nodes.allServe(timeoutMs, async (node) => (await (await observers.get(node)).query('SELECT 1')).rows.length === 1),
    async beliefs(node): Promise<readonly ObservedBelief[]> {
      const answer = await quietly(observers.get(node).then((observer) => observer.query(ROLE)));
      if (answer === null) return [];
      const [recovering, position] = answer.rows[0] ?? [];
      return [
        { kind: 'role', value: recovering === 'f' ? 'leader' : 'follower' },
        { kind: 'position', value: Number(position ?? 0) },
      ];
    },
    async detach() {
      try {
        await (await findPrimary(nodes, observers)).query(`DROP SCHEMA IF EXISTS ${schema} CASCADE`);
      } finally {
        observers.closeAll();
      }
    },
  };
}
