import { describe, expect, it, vi } from 'vitest';
import { createMonitor, DistributedKnowledgeMonitor } from '../index.ts';

function monitorWith(options = {}) {
  const announced: string[] = [];
  const clock = { ms: 1_000_000 };
  const monitor = new DistributedKnowledgeMonitor({
    clusterSize: 5,
    nowMs: () => clock.ms,
    onAlert: ({ status, severity, name, subject }) => announced.push(`${status} ${severity} ${name} ${subject}`),
    ...options,
  });
  return { monitor, announced, clock };
}

describe('DistributedKnowledgeMonitor', () => {
  it('takes the cluster size and the consistency model as two arguments', () => {
    expect(new DistributedKnowledgeMonitor(5, 'strong').checkQuorumHealth(4)).toMatchObject({ quorumHealthy: true, requiredQuorum: 3 });
    expect(() => new DistributedKnowledgeMonitor(5, 'strnog' as never)).toThrow("not 'strnog'");
    expect(() => new DistributedKnowledgeMonitor('5' as never)).toThrow("clusterSize takes a whole number from 1, not '5'");
  });

  it('warns once while a lag is strictly above 10 s, for each replica', () => {
    const { monitor, announced } = monitorWith();
    for (const ms of [10_000, -3, 10_001, 20_000]) monitor.trackReplicationLag('b', ms);
    monitor.trackReplicationLag('c', 5);
    expect(monitor.alerts()).toMatchObject([{ message: 'Replication lag of b is 20000 ms, above 10000 ms.', sinceMs: 1_000_000 }]);
    monitor.trackReplicationLag('b', 0);
    expect(announced).toEqual(['firing warning replication-lag b', 'resolved warning replication-lag b']);
  });

  it('warns of consensus strictly above 1 s, until it has been fast for a minute', () => {
    const { monitor, announced, clock } = monitorWith();
    monitor.trackConsensusLatency('put', 1000);
    expect(announced).toEqual([]);
    for (const ms of [1001, 5, 1500, 5]) monitor.trackConsensusLatency('put', ms);
    expect(announced).toEqual(['firing warning consensus-latency put']);
    clock.ms += 60_000;
    monitor.trackConsensusLatency('put', 5);
    expect(monitor.alerts()).toEqual([]);
  });

  const at = (node: string, epoch: number | bigint | string) => ({ node, epoch });
  it.each([
    [['a'], false, []],
    [['a', 'a'], false, []],
    [[], false, ['no-leader']],
    [['a', 'b'], true, ['split-brain']],
    [new Set([1, 2]), true, ['split-brain']],
    [[at('a', 1), at('b', 2)], false, ['several-leaders']],
    [[at('a', 2n), at('b', '2'), at('c', 1)], true, ['split-brain']],
    [[at('a', 1), 'b'], true, ['split-brain']],
  ])('judges the leaders %o', (leaders, isSplit, alerts) => {
    const { monitor } = monitorWith();
    expect([monitor.detectSplitBrain(leaders), monitor.alerts().map(({ name }) => name)]).toEqual([isSplit, alerts]);
  });

  it('needs a majority, and under strong consistency a leader, to accept writes', () => {
    const { monitor, announced } = monitorWith({ clusterSize: 4 });
    const lost = { quorumHealthy: false, responsiveNodes: 2, requiredQuorum: 3, canAcceptWrites: false };
    expect(monitor.checkQuorumHealth(['a', 'b', 'a'])).toEqual(lost);
    expect(monitor.checkQuorumHealth(3).canAcceptWrites).toBe(true);
    expect(announced).toEqual(['firing critical quorum-lost default', 'resolved critical quorum-lost default']);
    monitor.detectSplitBrain([]);
    expect(monitor.checkQuorumHealth(3)).toMatchObject({ quorumHealthy: true, canAcceptWrites: false });
    const eventual = monitorWith({ consistencyModel: 'eventual' }).monitor;
    expect([1, 0].map((count) => eventual.checkQuorumHealth(count).canAcceptWrites)).toEqual([true, false]);
  });

  it('computes limits only from measurements', () => {
    const { monitor } = monitorWith();
    monitor.trackConsensusLatency('put', 1, false);
    expect(monitor.calculateTheoreticalLimits()).toMatchObject({ minLatencyMs: null, coordinationOverhead: 16, basis: 'nothing measured' });
    for (const ms of [8, 4, 6]) monitor.trackConsensusLatency('put', ms);
    expect(monitor.calculateTheoreticalLimits()).toMatchObject({ minLatencyMs: 4, maxThroughputOpsSec: 250, basis: 'fastest consensus' });
    expect(monitor.calculateTheoreticalLimits(10)).toMatchObject({ minLatencyMs: 20, maxThroughputOpsSec: 50, basis: 'round trip' });
  });

  it('writes metrics in which names stay text, and leaves out what was never reported', () => {
    const { monitor } = monitorWith({ cluster: 'shop' });
    monitor.trackReplicationLag('a"\\\nb', 1500);
    monitor.trackConsensusLatency('put', 20, false);
    expect(monitor.metrics()).not.toMatch(/active_leaders|responsive_nodes|convergence/);
    monitor.detectSplitBrain(['a', 'b']);
    expect(monitor.metrics().split('\n')).toEqual(
      expect.arrayContaining([
        'lightcone_replication_lag_seconds{cluster="shop",node="a\\"\\\\\\nb"} 1.5',
        'lightcone_consensus_duration_seconds{cluster="shop",operation="put",quantile="0.99"} 0.02',
        'lightcone_consensus_total{cluster="shop",operation="put",result="failed"} 1',
        'lightcone_active_leaders{cluster="shop"} 2',
        'lightcone_alert_firing{cluster="shop",alert="split-brain",severity="critical",subject="shop"} 1',
      ]),
    );
  });

  it('keeps the number of series bounded when operation names contain ids', () => {
    const { monitor } = monitorWith();
    for (let id = 0; id < 3000; id++) monitor.trackConsensusLatency(`put ${id}`, 1);
    expect(monitor.metrics()).toContain('lightcone_consensus_duration_seconds_count{cluster="default",operation="other"} 2000');
  });

  it("one replica never ends another one's alert, however many there have been", () => {
    const { monitor } = monitorWith();
    for (let id = 0; id < 1500; id++) monitor.trackReplicationLag(`pod-${id}`, id === 1400 ? 99_000 : 1);
    expect(monitor.alerts()).toMatchObject([{ subject: 'pod-1400' }]);
    expect(monitor.metrics().match(/^lightcone_replication_lag_seconds/gm)).toHaveLength(1000);
  });

  it('logs an alert whose onAlert throws or rejects, and delivers it again with the next report', async () => {
    const error = vi.spyOn(console, 'error').mockImplementation(() => undefined);
    const onAlert = vi
      .fn()
      .mockRejectedValueOnce(new Error('pager down'))
      .mockImplementationOnce(() => JSON.parse('{'));
    const { monitor } = monitorWith({ onAlert });
    for (let report = 0; report < 4; report++) await Promise.resolve(monitor.detectSplitBrain(['a', 'b'])).then(() => undefined);
    const logged = error.mock.calls.length;
    error.mockRestore();
    expect([onAlert.mock.calls.length, logged]).toEqual([3, 2]);
  });

  it('hides the passwords of nodes that are named by their addresses', () => {
    const { monitor } = monitorWith();
    monitor.trackReplicationLag('postgres://app:hunter2@db2/x', 20_000);
    expect(monitor.detectSplitBrain(['redis://:hunter2@a', { node: 'host=b password=hunter2' }, 'rabbit@c'])).toBe(true);
    expect(monitor.metrics() + JSON.stringify(monitor.alerts())).toMatch(/^(?!.*hunter2).*rabbit@c/s);
  });

  it('logs a split brain by default', () => {
    const error = vi.spyOn(console, 'error').mockImplementation(() => undefined);
    new DistributedKnowledgeMonitor({ clusterSize: 3 }).detectSplitBrain(['a', 'b']);
    const lines = error.mock.calls.flat();
    error.mockRestore();
    expect(lines).toEqual([expect.stringMatching(/"name":"split-brain".*Split-brain detected: 2 leaders elected \(a, b\)/)]);
  });

  const { monitor } = monitorWith();
  it.each([
    [() => monitorWith({ clusterSize: '5' }), "clusterSize takes a whole number from 1, not '5'"],
    [() => monitorWith({ consistencyModel: 'toString' }), 'consistencyModel takes one of strong, linearizable, causal, eventual'],
    [() => monitorWith({ maxLagMS: 5 }), '"maxLagMS" would be ignored: name it "maxLagMs"'],
    [() => monitor.detectSplitBrain('node-1'), "detectSplitBrain takes a list of the nodes that lead, not 'node-1'"],
    [() => monitor.detectSplitBrain([{ id: 'a' }] as never), "takes leaders as names or as { node, epoch }, not { id: 'a' }"],
    [() => monitor.checkQuorumHealth(6), 'checkQuorumHealth takes 0 to 5 nodes'],
    [() => monitor.checkQuorumHealth('4'), "as a number or as names, not '4'"],
    [() => monitor.trackReplicationLag('b', null as never), 'trackReplicationLag takes milliseconds from 0, not null'],
    [() => monitor.trackConsensusLatency('put', Number.NaN), 'trackConsensusLatency takes milliseconds from 0, not NaN'],
  ])('refuses bad argument %#', (call, sentence) => expect(call).toThrow(sentence));
});

describe('createMonitor judges the arguments that it is given', () => {
  const monitor = createMonitor({ cluster: 'shop', collectors: [], clusterSize: 5 });

  it('leaders and responsive nodes', () => {
    expect(monitor.detectSplitBrain(['a', 'b'])).toMatchObject({ kind: 'split-brain', nodes: ['a', 'b'], severity: 'page' });
    expect(monitor.detectSplitBrain(['a'])).toBeNull();
    expect([4, 2].map((count) => monitor.checkQuorumHealth(count).quorumHealthy)).toEqual([true, false]);
    expect(monitor.calculateTheoreticalLimits(10).coordinationOverhead).toBe(16);
    expect(() => createMonitor({ cluster: 'shop', collectors: [] }).checkQuorumHealth(4)).toThrow('give `clusterSize` to createMonitor');
  });

  it('a consensus latency with the name of its operation', async () => {
    monitor.trackConsensusLatency('put', 1500, false);
    expect((await monitor.look()).measures).toEqual(
      expect.arrayContaining([
        { name: 'consensus_latency_seconds', labels: { quantile: '0.99' }, value: 1.5 },
        { name: 'consensus_total', labels: { result: 'failed' }, value: 1 },
      ]),
    );
  });
});
