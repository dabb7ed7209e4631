/** For tests of the status page: made-up clusters that go through the real monitor, alerts and server. */
import { Alerting, createMonitor, startWatchServer, type View, type WatchServer, type Words } from '../src/production/watch/index.ts';
import { etcdWords, mongodbWords, mysqlWords, postgresWords, redisWords, server } from '../src/production/watch/testing.ts';

export const MARKUP = '<img src=x onerror="window.hacked=1">';

const follows = (name: string, state: 'live' | 'down' = 'live') => ({ follows: { server: name, state } });
const consensus = { history: { kind: 'consensus' } } as const;
const gtids = (source: string, executed: { [source: string]: [number, number][] }) =>
  ({ history: { kind: 'set', source, executed } }) as const;
const timeline1 = { history: { kind: 'log', id: '1' }, position: 0x3000200 } as const;
const timeline2 = { history: { kind: 'log', id: '2', ancestors: [{ id: '1', endsAt: 0x3000148 }] }, position: 0x3000400 } as const;

export interface MadeCluster {
  readonly words: Words;
  readonly views: readonly View[];
}

export const plain: MadeCluster = {
  words: etcdWords,
  views: [
    server('e1', 'primary', 7, consensus),
    server('e2', 'standby', 7, consensus),
    server('e3', 'standby', 7, { ...consensus, membership: 'learner' }),
  ],
};

/** The healthy ones come first, so the page has to sort them. */
export const madeClusters: { readonly [name: string]: MadeCluster } = {
  cache: {
    words: redisWords,
    views: ['0', '8192'].flatMap((shard) => [
      server(`r${shard}a`, 'primary', 1, { shard }),
      server(`r${shard}b`, 'standby', 1, { shard, ...follows(`r${shard}a`) }),
    ]),
  },
  keys: plain,
  profiles: {
    words: mongodbWords,
    views: [
      server('m1', 'primary', 3, { ...consensus, members: [{ name: MARKUP }] }),
      server('m2', 'standby', 3, {
        ...consensus,
        ...follows('m1'),
        delayMs: 3_600_000,
        notCompared: [{ what: 'data', reason: 'it is delayed' }],
      }),
      server('m3', 'standby', 3, { membership: 'arbiter' }),
      { node: 'm4', silence: 'did not answer in time' },
    ],
  },
  billing: {
    words: mysqlWords,
    views: [
      server('s1', 'primary', 1, { epoch: null, ...gtids('u1', { u1: [[1, 100]] }), ...follows('s3') }),
      server('s2', 'standby', 1, { epoch: null, ...gtids('u2', { u1: [[1, 100]] }), ...follows('s1') }),
      server('s3', 'standby', 1, { epoch: null, ...gtids('u3', { u1: [[1, 98]], u3: [[1, 2]] }), ...follows('s2') }),
    ],
  },
  users: {
    words: postgresWords,
    views: [server('u1', 'primary', 1, { heldBack: 'no-synchronous-standby' }), server('u2', 'standby', 1, follows('u1', 'down'))],
  },
  orders: {
    words: postgresWords,
    views: [
      server('pg-a.internal:5432', 'primary', 1, timeline1),
      server('pg-b.internal:5432', 'primary', 2, timeline2),
      server('pg-c.internal:5432', 'standby', 2, { ...timeline2, ...follows('pg-b.internal:5432') }),
      server('pg-d.internal:5432', 'standby', 2, { ...timeline2, ...follows('pg-c.internal:5432') }),
      server('pg-f.internal:5432', 'standby', 1, { ...timeline1, ...follows('pg-a.internal:5432') }),
      server('pg-e.internal:5432', 'standby', 1, { ...timeline1, ...follows('pg-b.internal:5432', 'down') }),
    ],
  },
};

export interface MadeWatch extends WatchServer {
  /** Moves the clock on by this time, and observes the named clusters. */
  step(ms: number, names?: readonly string[]): Promise<void>;
}

/** Starts at noon UTC. Each cluster's canary writes in 4 ms, and it has two conflicts for each observation. */
export async function madeWatch(clusters: { readonly [name: string]: MadeCluster }): Promise<MadeWatch> {
  let nowMs = Date.parse('2026-01-05T12:00:00Z');
  const alerting = new Alerting({ receivers: [], pages: 'http://127.0.0.1', failed: () => undefined });
  const watch = await startWatchServer({
    host: '127.0.0.1',
    port: 0,
    token: null,
    clock: () => nowMs,
    alerts: () => alerting.firing(),
    words: (name) => clusters[name]?.words,
  });
  const monitors = Object.entries(clusters).map(([cluster, { words }]) => {
    const collect = async () => ({
      views: clusters[cluster]?.views ?? [],
      operations: [
        {
          node: clusters[cluster]?.views[0]?.node ?? '',
          f: 'write',
          value: nowMs,
          outcome: 'ok',
          calledMs: nowMs - 4,
          answeredMs: nowMs,
        } as const,
      ],
      measures: ['0.5', '0.99'].map((quantile) => ({ name: 'write_seconds', labels: { quantile }, value: 0.004 })),
    });
    const monitor = createMonitor({ cluster, words, collectors: [{ name: 'made', collect }], nowMs: () => nowMs });
    monitor.listen((observation) => {
      alerting.take(observation);
      watch.take(observation);
      monitor.trackConflicts(2);
    });
    return monitor;
  });
  const step: MadeWatch['step'] = async (ms, names = Object.keys(clusters)) => {
    nowMs += ms;
    for (const monitor of monitors) if (names.includes(monitor.cluster)) await monitor.look();
  };
  for (let i = 0; i < 12; i++) await step(5000);
  return { ...watch, step };
}
