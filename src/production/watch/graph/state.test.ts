/** For every state: a cluster in it, and the agreement of alert, health check, metrics, page data and exit code. */
import { expect, it } from 'vitest';
import { Alerting, rulesWith } from '../alerts/alerting.ts';
import { consensusHealth } from '../http/health.ts';
import { metricsText } from '../http/metrics.ts';
import { PageHistory } from '../http/page-state.ts';
import { lookingAt } from '../polling/collector.ts';
import { createMonitor } from '../polling/monitor.ts';
import type { Observation } from '../polling/observation.ts';
import type { Answer, View } from '../polling/view.ts';
import { server } from '../testing.ts';
import { consequences, exitCodeOf, type State, states } from './state.ts';

const LIMIT_SECONDS = 15;
const log = { kind: 'log', id: '1' } as const;
const a = (more: Partial<Answer> = {}): View => server('a', 'primary', 1, more);
const b = (more: Partial<Answer> = {}): View => server('b', 'standby', 1, more);
const silent = (node: string): View => ({ node, silence: 'did not answer in time' });
const digest = (value: string): Partial<Answer> => ({ digest: { revision: 5, value } });

interface Example {
  readonly views: readonly View[];
  readonly needsMajority?: true;
  readonly alert: string | null;
  readonly exit: number;
}

/** A new state does not compile until it has an example here. */
const examples: { readonly [state in State]: Example } = {
  'one-truth': { views: [a(), b()], alert: null, exit: 0 },
  'split-brain': { views: [a(), b({ role: 'primary' })], alert: 'split-brain page', exit: 1 },
  'several-clusters': { views: [a(), b({ role: 'primary', cluster: '8' })], alert: 'several-clusters page', exit: 2 },
  'data-loss': { views: [a({ cluster: '8', position: 1 }), b({ cluster: '8', position: 1 })], alert: 'lost-write page', exit: 3 },
  contradiction: { views: [a(digest('x')), b(digest('y'))], alert: 'contradiction page', exit: 3 },
  'no-quorum': {
    views: [a({ members: ['c', 'd'].map((name) => ({ name, live: false })) }), b()],
    needsMajority: true,
    alert: 'quorum-lost page',
    exit: 3,
  },
  'cannot-write': { views: [a({ commit: { can: 'no', reason: 'is out of memory' } }), b()], alert: 'cannot-write page', exit: 3 },
  'no-primary': { views: [a({ role: 'standby' }), b()], alert: 'agreement-fails page', exit: 3 },
  'fail-over': { views: [a({ heldBack: 'read-only' }), b({ role: 'primary', epoch: 2 })], alert: 'second-primary ticket', exit: 3 },
  diverged: {
    views: [a({ history: { kind: 'log', id: '2', forkedAt: 50 } }), b({ history: log })],
    alert: 'replica-diverged ticket',
    exit: 3,
  },
  disagreement: { views: [a({ epoch: 2 }), b()], alert: 'disagreement ticket', exit: 3 },
  'replica-detached': { views: [a(), b({ receives: false })], alert: 'replica-detached ticket', exit: 3 },
  silence: { views: [a(), silent('b')], alert: 'server-silent ticket', exit: 3 },
  'watcher-problem': {
    views: ['a', 'b'].map((node) => ({ node, silence: 'refuses this user', cause: 'watcher' })),
    needsMajority: true,
    alert: 'watcher-problem ticket',
    exit: 3,
  },
  unverified: { views: [a(), b({ follows: { server: 'a', state: 'unknown' } })], alert: 'unverified ticket', exit: 3 },
  degraded: { views: [a(), b({ faults: [{ state: 'degraded', reason: 'has paused' }] })], alert: 'degraded ticket', exit: 3 },
};

/** One healthy observation, and then one of the example each second. */
async function watched({ views, needsMajority }: Example): Promise<readonly [Observation, Alerting]> {
  let second = 0;
  const collectors = [lookingAt('servers', async () => (second === 0 ? [a(), b()] : views))];
  const monitor = createMonitor({ cluster: 'shop', collectors, needsMajority: needsMajority === true, nowMs: () => 1000 * second });
  const alerting = new Alerting({ receivers: [], pages: null, failed: () => {} });
  monitor.listen((observation) => alerting.take(observation));
  for (; second < LIMIT_SECONDS; second++) await monitor.look();
  return [await monitor.look(), alerting];
}

it('every state but the healthy one has an alert rule with a runbook', () => {
  const alerted = rulesWith([]).flatMap(({ when, runbook }) => ('trouble' in when && runbook !== undefined ? [when.trouble] : []));
  expect(states.filter((state) => state === 'one-truth' || !alerted.includes(consequences[state].alert))).toEqual(['one-truth']);
});

it.each(states)('%s: alert, health check, metrics, page and exit code agree', async (state) => {
  const { alert, exit } = examples[state];
  const [observation, alerting] = await watched(examples[state]);
  const firing = alerting.firing().map(({ name, severity }) => `${name} ${severity}`);
  // A replica on another history also gets stale.
  expect([...new Set(firing)].filter((each) => each !== 'stale-information ticket')).toEqual(alert === null ? [] : [alert]);
  const status = alert === null ? 'pass' : alert.endsWith('page') ? 'fail' : 'warn';
  expect(consensusHealth([observation], observation.atMs)).toMatchObject({ status, clusters: { shop: { state } } });
  expect(metricsText([observation]).match(/^lightcone_state.* 1$/gm)).toEqual([`lightcone_state{cluster="shop",state="${state}"} 1`]);
  const page = new PageHistory();
  page.take(observation);
  expect([page.cluster?.state, exitCodeOf(observation.finding.state)]).toEqual([state, exit]);
});
