/** Corrects a draft by what the fence has shown: the databases to which the service connects, their addresses, and its own port. */
import { serverAtPort } from '../../real-runner/index.ts';
import type { Backend } from '../backends/backend.ts';
import { type DatabaseName, databaseNames, hasRows, kindAtPort, kindNamedIn, takesSql } from '../database-kinds.ts';
import { pathFrom } from '../files.ts';
import { findConnections } from '../settings/connections.ts';
import { type BackendDraft, withDatabases } from './backend-draft.ts';
import type { Exploration, Failure } from './exploration.ts';
import { onSqlite } from './sqlite-draft.ts';

const CANNOT_CONNECT = /SQLSTATE|mysqli|DATABASE_URL|(sql|database|\bdb).{0,40}(connect|socket)|connect.{0,60}(sql|database|\bdb)/i;
const MOST_PORTS = 2;

/** Null if the first page works, or was not asked for. Frameworks answer an unknown host with status 400. */
export function pageFailureOf({ facts, failure }: Exploration): Failure | null {
  if (facts === undefined || failure !== null) return null;
  const { page, pageError } = facts;
  const needsTls = page?.movedTo?.startsWith('https://localhost') === true;
  if (page !== null && page.status < 500 && page.status !== 400 && !needsTls) return null;
  const what = page === null ? 'gets no answer' : needsTls ? 'redirects to HTTPS' : `gets status ${page.status}`;
  const printed = pageError ?? (page?.text.slice(0, 200) || undefined);
  return { code: 'LC_USAGE', message: `GET / ${what}\n${pageError ?? ''}\n${page?.text ?? ''}`, printed };
}

const wantedDatabases = ({ facts }: Exploration): readonly DatabaseName[] => [
  ...(facts?.connected ?? []),
  ...(facts?.refusals.flatMap(({ port }) => kindAtPort(port) ?? []) ?? []),
];

/** Redis stays, because many clients connect only at their first command. */
function observedDatabases(draft: BackendDraft, exploration: Exploration, { isFixed }: Backend): readonly DatabaseName[] {
  const [wanted, { failure }] = [wantedDatabases(exploration), exploration];
  const named = findConnections(draft.fileVariables).map(({ kind }) => kind);
  const isRival = (kind: DatabaseName, other: DatabaseName): boolean =>
    (takesSql(kind) && takesSql(other)) || (failure === null && hasRows(kind) && hasRows(other) && !named.includes(kind));
  return databaseNames.filter(
    (kind) => wanted.includes(kind) || (draft.databases.includes(kind) && (isFixed || !wanted.some((other) => isRival(kind, other)))),
  );
}

/** A service may look for its tables in the catalog, under the name that only its own settings have. */
export function withDatabaseName(draft: BackendDraft, { postgresName }: Exploration): BackendDraft {
  if (postgresName === undefined) return draft;
  return { ...draft, servers: { ...draft.servers, postgres: { databases: [postgresName], ...draft.servers.postgres } } };
}

export function withObservations(draft: BackendDraft, exploration: Exploration, backend: Backend): BackendDraft {
  const { failure, facts } = exploration;
  // The project's settings may have the address of its pages.
  const moved = /^http:\/\/(?:localhost|127\.0\.0\.1):(\d+)$/.exec(facts?.page?.movedTo ?? '')?.[1];
  const ofLinks = moved && draft.start.command.includes('php -S 127.0.0.1:$PORT') ? Number(moved) : undefined;
  const port = failure?.node?.startsWith('web') ? failure.port : (facts?.port ?? ofLinks);
  const changed = withDatabases({ ...draft, ...(port !== undefined && { port }) }, observedDatabases(draft, exploration, backend), backend);
  const files = facts?.sqliteFiles?.map((path) => pathFrom('.', path)) ?? [];
  const wantsServer = wantedDatabases(exploration).some(hasRows);
  // Beside a server that the settings name, SQLite may be only a cache.
  const mayUseSqlite = backend.embedded !== undefined || backend.name === 'PHP' || !draft.databases.some(hasRows);
  if (files.length > 0 && !files.includes(draft.sqlite?.file ?? '') && mayUseSqlite && !wantsServer && !backend.isFixed)
    return onSqlite(changed, backend, files[0]);
  // Another database name cannot fix a failed second instance or `createsuperuser`, and each attempt reruns all migrations.
  const isPastSchema = failure?.node === 'web-2' || /createsuperuser/.test(failure?.message.split('\n', 1)[0] ?? '');
  return isPastSchema || (failure ?? pageFailureOf(exploration)) === null ? changed : withDatabaseName(changed, exploration);
}

/** For a service that has not reached a database. It may use an unusual port, a socket, or DATABASE_URL, which needs a single kind. */
export function otherDatabasesOf(draft: BackendDraft, { facts, failure }: Exploration, backend: Backend): readonly BackendDraft[] {
  if (facts === undefined) return [];
  const text = failure?.message.match(/^ {2}.+/gm)?.join() ?? `${facts.pageError} ${facts.page?.text}`;
  const unused = draft.databases.filter((kind) => !facts.connected.includes(kind));
  const rank = (kind: DatabaseName): number => (kind === kindNamedIn(text) ? 0 : hasRows(kind) ? 1 : 2);
  const ports = facts.refusals.filter(({ port }) => serverAtPort(port) === undefined).slice(0, MOST_PORTS);
  const atPorts = unused
    .toSorted((a, b) => rank(a) - rank(b))
    .flatMap((kind) =>
      ports.map(({ port }) => {
        const addresses = [...(draft.servers[kind]?.addresses ?? []), `localhost:${port}`];
        return { ...draft, servers: { ...draft.servers, [kind]: { ...draft.servers[kind], addresses } } };
      }),
    );
  if (
    backend.isFixed ||
    facts.sqliteFiles?.length ||
    (draft.sqlite && backend.embedded?.isCertain) ||
    facts.connected.some(hasRows) ||
    !CANNOT_CONNECT.test(text)
  )
    return atPorts;
  const alone = databaseNames.filter((kind) => takesSql(kind) || (kind === 'mongodb' && unused.includes(kind)));
  return [...atPorts, ...alone.map((kind) => withDatabases(draft, [kind, ...draft.databases.filter((each) => !hasRows(each))], backend))];
}
