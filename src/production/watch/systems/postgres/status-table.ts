/**
 * Keeps what was seen in a table `cluster_status` of a PostgreSQL cluster, for those who ask in SQL. It is written at every
 * server that acts as a primary, so that each side of a split brain says that there are two.
 */
import { askPostgres, type CanaryServer } from '../../../../clusters/adapters/index.ts';
import { takesWrites } from '../../graph/graph.ts';
import type { Observation } from '../../polling/observation.ts';
import { hasAnswered } from '../../polling/view.ts';

const REPEAT_MS = 10_000;
const UNDEFINED_TABLE = 'SQL_42P01';

const CREATE = `CREATE TABLE cluster_status (node text PRIMARY KEY, role text NOT NULL, epoch bigint, stale_seconds double precision,
  observed_at timestamptz NOT NULL)`;

/** A text in SQL, whatever the server's `standard_conforming_strings` says. */
const quoted = (text: string): string => ` E'${text.replace(/\\/g, '\\\\').replace(/'/g, "\\'").replace(/\0/g, '')}'`;

/** The statements that make the table equal to the observation. `role` is primary, standby or unknown. */
export function statusStatements({ atMs, views, measures }: Observation): string {
  const ages = new Map(
    measures.flatMap(({ name, labels, value }) => (name === 'staleness_seconds' ? [[labels.node, value] as const] : [])),
  );
  const rows = views.map((view) => {
    const [role, epoch] = hasAnswered(view) ? [view.role, view.epoch] : ['unknown', null];
    const age = ages.get(view.node);
    return `(${quoted(view.node)}, '${role}', ${epoch ?? 'NULL'}, ${age ?? 'NULL'}, to_timestamp(${atMs / 1000}))`;
  });
  const nodes = views.map(({ node }) => quoted(node));
  return `DELETE FROM cluster_status WHERE node NOT IN (${nodes.join(', ')});
INSERT INTO cluster_status VALUES ${rows.join(', ')} ON CONFLICT (node) DO UPDATE SET role = excluded.role, epoch = excluded.epoch,
  stale_seconds = excluded.stale_seconds, observed_at = excluded.observed_at`;
}

export class StatusTable {
  readonly #servers: readonly (CanaryServer & { readonly node: string })[];
  readonly #timeoutMs: number;
  /** What each server has been told, and when. */
  readonly #told = new Map<string, { readonly roles: string; readonly atMs: number }>();
  readonly #busy = new Map<string, Promise<void>>();
  readonly #failing = new Set<string>();

  constructor(servers: readonly (CanaryServer & { readonly node: string })[], timeoutMs: number) {
    this.#servers = servers;
    this.#timeoutMs = timeoutMs;
  }

  /** Writes changes at once, and all other rows every 10 s. `failed` is called once for each server that refuses the write. */
  take(observation: Observation, failed: (sentence: string) => void): void {
    const { views, atMs } = observation;
    const roles = JSON.stringify(views.map((view) => (hasAnswered(view) ? [view.node, view.role, view.epoch] : [view.node])));
    // The watcher's own write must not be what makes a second primary advance.
    const primaries = views.filter((view) => hasAnswered(view) && view.role === 'primary').length;
    for (const view of views) {
      const server = this.#servers.find(({ node }) => node === view.node);
      const told = this.#told.get(view.node);
      const isKnown = told?.roles === roles && atMs - told.atMs < REPEAT_MS;
      if (server === undefined || !hasAnswered(view) || !takesWrites(view) || (primaries > 1 && view.commit?.can === 'unknown')) continue;
      if (isKnown || this.#busy.has(view.node)) continue;
      this.#told.set(view.node, { roles, atMs });
      const work = this.#write(server, statusStatements(observation)).then((code) => {
        this.#busy.delete(view.node);
        if (code !== null && !this.#failing.has(view.node)) failed(`${view.node} does not take the table cluster_status (${code}).`);
        if (code === null) this.#failing.delete(view.node);
        else this.#failing.add(view.node);
      });
      this.#busy.set(view.node, work);
    }
  }

  async close(): Promise<void> {
    await Promise.all(this.#busy.values());
  }

  /** Null, or the code of the error. */
  async #write(
    { user = 'postgres', database = 'postgres', password, ...server }: CanaryServer,
    statements: string,
  ): Promise<string | null> {
    const login = { user, database, ...(password === undefined ? {} : { password }) };
    const ask = async (text: string): Promise<string | null> => {
      const answer = await askPostgres(server, login, text, this.#timeoutMs);
      return typeof answer === 'string' ? answer : null;
    };
    const code = await ask(statements);
    return code === UNDEFINED_TABLE ? await ask(`${CREATE};\n${statements}`) : code;
  }
}
