/** Health checks: gRPC's health service, and the pages `/livez`, `/readyz`, `/health/consensus`, and etcd's `/health` and `/version`. */
import { clearTimeout, setTimeout } from '../../../base/node/real-time.ts';
import { AlarmType, ErrorStatus, etcdErrors, GrpcCode, type HealthResponse, methods, ServingStatus } from '../messages/index.ts';
import type { LostMembers } from './lost-members.ts';
import { alarmName, ETCD_VERSION } from './maintenance-service.ts';
import type { ReplicatedStore } from './replicated-store.ts';
import { type Page, type PageSource, type ResponseStream, type Route, type StreamHandler, streaming, unary } from './routes.ts';

/** Kubernetes gives a probe one second by default. */
const PROBE_TIMEOUT_MS = 900;
const WATCH_INTERVAL_MS = 1000;

export const textPage = (status: number, text: string): Page => ({ status, contentType: 'text/plain; charset=utf-8', body: `${text}\n` });
const jsonPage = (status: number, value: unknown): Page => ({ status, contentType: 'application/json', body: JSON.stringify(value) });

/** Why a linearizable read or a write fails now, or null. A leader that is merely believed in is no evidence. */
function probe(store: ReplicatedStore, kind: 'read' | 'write'): Promise<string | null> {
  if (store.member.leader === 0) return Promise.resolve('there is no leader');
  return new Promise((resolve) => {
    const timer = setTimeout(resolve, PROBE_TIMEOUT_MS, `a quorum did not confirm a ${kind} within ${PROBE_TIMEOUT_MS} ms`);
    const done = (answer: object): void => {
      clearTimeout(timer);
      resolve(answer instanceof ErrorStatus ? answer.message : null);
    };
    // The renewal of no lease goes through the log, and changes nothing.
    if (kind === 'write') store.write({ renew: {} }, done);
    else store.read(() => ({}), done);
  });
}

/** The checks of `/readyz`, by etcd's names. Each gives its problem, or null. */
const readiness: Readonly<Record<string, (store: ReplicatedStore) => string | null | Promise<string | null>>> = {
  linearizable_read: (store) => probe(store, 'read'),
  // The state is in memory, so a member that answers can read it.
  serializable_read: () => null,
  data_corruption: ({ state }) => (state.hasAlarm(AlarmType.CORRUPT) ? 'the alarm CORRUPT is raised' : null),
  non_learner: ({ isLearner }) => (isLearner ? 'this member is a learner' : null),
};

/** The read comes first, so that the other checks see a current state. */
async function findUnreadiness(store: ReplicatedStore, isWanted: (check: string) => boolean): Promise<string[]> {
  const problems: (string | null)[] = [];
  for (const [name, check] of Object.entries(readiness)) if (isWanted(name)) problems.push(await check(store));
  return problems.filter((problem) => problem !== null);
}

/**
 * Everything that keeps this member from serving reads and writes. As in etcd, `serializable=true` asks for no quorum, and `exclude`
 * names an alarm to overlook. NOSPACE includes a full disk: probes exclude it because a restart frees no space.
 */
async function findProblems(store: ReplicatedStore, electionTimeoutMs: number, query = new URLSearchParams()): Promise<string[]> {
  const excluded = query.getAll('exclude');
  const overlooksSpace = excluded.includes('NOSPACE');
  const hasNoSpace = (): boolean => store.isShortOfSpace || store.member.stats.diskFull;
  const kind = overlooksSpace && hasNoSpace() ? 'read' : 'write';
  const failure = query.get('serializable') === 'true' ? null : await probe(store, kind);
  const isFull = hasNoSpace();
  const mayBeFull = isFull && overlooksSpace;
  // A full member also refuses a read that a quorum has confirmed, because it cannot store the entries before it.
  const quorum = failure === etcdErrors.diskFull.message && (isFull || kind === 'read') ? null : failure;
  const { pendingFsyncMs } = store.member.stats;
  const alarms = store.state.alarms.filter(({ alarm }) => !excluded.includes(alarmName(alarm)));
  return [
    ...(quorum === null ? [] : [quorum]),
    ...(pendingFsyncMs > electionTimeoutMs && !mayBeFull ? [`a write to the disk has taken ${Math.round(pendingFsyncMs)} ms so far`] : []),
    ...(isFull && !mayBeFull ? [store.isShortOfSpace ? 'the disk is full but for its reserve' : 'the disk is full'] : []),
    ...alarms.map(({ memberID, alarm }) => `member ${memberID} raised the alarm ${alarmName(alarm)}`),
  ];
}

export function healthPages(store: ReplicatedStore, electionTimeoutMs: number, lostMembers: LostMembers): [string, PageSource][] {
  const { member } = store;
  const live = (): Page => textPage(200, 'ok');
  const ready = async (isWanted: (check: string) => boolean): Promise<Page> => {
    const problems = await findUnreadiness(store, isWanted);
    return problems.length === 0 ? textPage(200, 'ok') : textPage(503, problems.join('; '));
  };
  const etcdHealth: PageSource = async (query) => {
    const problems = await findProblems(store, electionTimeoutMs, query);
    return jsonPage(problems.length === 0 ? 200 : 503, { health: String(problems.length === 0), reason: problems.join('; ') });
  };
  const consensus = async (): Promise<Page> => {
    // Not in `/health`, by which a load balancer would drop every member of a store that still serves.
    const problems = [...(await findProblems(store, electionTimeoutMs)), ...lostMembers.problems, ...member.conflicts];
    const { peers } = member.stats;
    return jsonPage(problems.length === 0 ? 200 : 503, {
      healthy: problems.length === 0,
      problems,
      id: member.id,
      leader: member.leader || null,
      term: member.term,
      revision: store.state.keys.revision,
      members: member.members.map(({ id, name, learner }) => ({
        id,
        name,
        learner,
        connected: id === member.id || peers.some((peer) => peer.id === id && peer.connected),
      })),
    });
  };
  return [
    ['/livez', live],
    ['/livez/serializable_read', live],
    ['/readyz', (query) => ready((check) => !query.getAll('exclude').includes(check))],
    ...Object.keys(readiness).map((name): [string, PageSource] => [`/readyz/${name}`, () => ready((check) => check === name)]),
    ['/health', etcdHealth],
    ['/health/consensus', consensus],
    ['/version', () => jsonPage(200, { etcdserver: ETCD_VERSION, etcdcluster: ETCD_VERSION.replace(/\d+$/, '0') })],
  ];
}

/** As in etcd, only the server as a whole has a status. It is that of `/readyz`, whereas etcd also serves without a quorum. */
async function servingStatus(store: ReplicatedStore, service: string | undefined): Promise<number> {
  if (service) return ServingStatus.SERVICE_UNKNOWN;
  return (await findUnreadiness(store, () => true)).length === 0 ? ServingStatus.SERVING : ServingStatus.NOT_SERVING;
}

function watchHealth(store: ReplicatedStore, responses: ResponseStream<HealthResponse>): StreamHandler<{ service?: string | undefined }> {
  let [hasBegun, isClosed] = [false, false];
  const follow = async (service: string | undefined): Promise<void> => {
    for (let last: number | undefined; !isClosed; ) {
      const status = await servingStatus(store, service);
      if (status !== last) responses.send({ status });
      last = status;
      await new Promise((resolve) => setTimeout(resolve, WATCH_INTERVAL_MS).unref());
    }
  };
  return {
    receive({ service }) {
      if (!hasBegun) void follow(service);
      hasBegun = true;
    },
    requestsEnded: () => (hasBegun ? undefined : responses.end()),
    drained() {},
    closed() {
      isClosed = true;
    },
  };
}

export function healthRoutes(store: ReplicatedStore): Route[] {
  return [
    unary(methods.healthCheck, ({ service }, done) => {
      if (service) done(new ErrorStatus(GrpcCode.NOT_FOUND, 'unknown service'));
      else void servingStatus(store, service).then((status) => done({ status }));
    }),
    streaming(methods.healthWatch, (responses) => watchHealth(store, responses)),
  ];
}
