/** Files that release c06e937 wrote open whole. The samples are never changed to fit a later version. */
import { chmodSync, cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it, vi } from 'vitest';
import { parse } from 'yaml';
import { NodeHost, type Value } from '../../src/base/core/index.ts';
import { KeyValue, Replica } from '../../src/base/ordering/index.ts';
import { protocolNamed } from '../../src/cli/index.ts';
import { CampaignState } from '../../src/clusters/suites/index.ts';
import { loadNodeKey, nodeKeyOf } from '../../src/libraries/crypto/index.ts';
import { SharedMap } from '../../src/libraries/membership/index.ts';
import { JournalFile, SystemClock } from '../../src/libraries/real-time-host/index.ts';
import { decideTogether, serveVoter } from '../../src/libraries/voting/index.ts';
import { parsePlan } from '../../src/production/plan/index.ts';
import { parseWatch, readRecording } from '../../src/production/watch/index.ts';
import { defaultRaftConfig, Raft, recordSchema } from '../../src/protocols/raft/index.ts';
import { parseReplay, simulate } from '../../src/simulator/index.ts';
import { parseScenario } from '../../src/verdicts/scenario/index.ts';
import { readTrace } from '../../src/verdicts/trace/index.ts';
import { root } from '../../tools/modules.ts';

const folder = mkdtempSync(join(tmpdir(), 'lightcone-formats-'));
cpSync(join(root, 'test', 'released', 'core-1'), folder, { recursive: true });
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const sample = (name: string): string => join(folder, name);
const textOf = (name: string): string => readFileSync(sample(name), 'utf8');
const keyOf = (n: number) => nodeKeyOf(1, new Uint8Array(32).fill(n), new Uint8Array(32).fill(n + 100));

/** That release wrote these values, and could not read them again. */
const unreadable: { readonly [key: string]: Value } = {
  before: 1,
  nan: Number.NaN,
  deep: JSON.parse(`${'['.repeat(70)}1${']'.repeat(70)}`) as Value,
  row: { '\ufeffid': 1, name: 'x' },
  '\ufeffkey': '\ufeffon',
  half: { '\ufffd': 1, '\ue000': 2 },
  after: 2,
};

it.each([
  ['map-1.journal', { theme: 'dark', list: [1, -2.5, null, true, 'Zoë'], bytes: Uint8Array.of(0, 255), emptied: null }],
  ['map-1-unreadable.journal', unreadable],
])('the shared map in %s has all its entries, also after a further write', async (name, entries) => {
  const open = (): SharedMap => new SharedMap({ id: 1, send: () => undefined }, { file: sample(name) });
  const contentOf = (map: SharedMap): object => Object.fromEntries(map.keys.map((key) => [key, map.get(key)]));
  const map = open();
  expect(contentOf(map)).toEqual(entries);
  await map.set('new', 3);
  map.close();
  const again = open();
  expect(contentOf(again)).toEqual({ ...entries, new: 3 });
  again.close();
});

it('a Raft replica starts from a log with NaN, deep nesting and the operation null, and takes a snapshot', async () => {
  const file = new JournalFile(sample('raft-unreadable.journal'), (error) => expect.unreachable(error.message));
  const host = new NodeHost(1, {
    create: () =>
      new Replica(new Raft(1, [1], defaultRaftConfig), new KeyValue(), { snapshotEvery: 1, maxSessions: 9, maxWaitingReads: 9 }),
    clock: new SystemClock(),
    journal: file.journal('raft', recordSchema),
    send: () => undefined,
  });
  for (const _start of ['from the log', 'from the snapshot']) {
    host.start();
    host.request(0, { id: 100, session: 0, mode: 'admin', op: { type: 'campaign' } });
    await vi.waitUntil(() => (host.node?.applied ?? 0) >= 9, { timeout: 30_000 });
    expect(Object.fromEntries(host.node?.machine.snapshot() as [string, Value][])).toEqual(unreadable);
    expect(host.node?.snapshotProblem).toBeNull();
  }
  host.crash();
  file.close();
});

it('a voter keeps its key and its answers', async () => {
  chmodSync(sample('node-1.key'), 0o600);
  const key = loadNodeKey(sample('node-1.key'));
  expect(key.publicKey).toEqual(keyOf(1).publicKey);
  const first = serveVoter({ ready: () => true, key, file: sample('voter.journal') });
  const voters = await Promise.all([first, ...[2, 3, 4].map((n) => serveVoter({ ready: () => true, key: keyOf(n) }))]);
  const decisions: string[] = [];
  for (const id of ['a', 'b', 'c'])
    decisions.push((await decideTogether({ voters, question: { id, subject: 'ready?' }, strategy: 'unanimous_ready_or_abort' })).decision);
  await Promise.all(voters.map((voter) => voter.close()));
  expect(decisions).toEqual(['go', 'abort', 'go']);
});

it('trace 1 and scenario 1 are read', () => {
  expect(readTrace(textOf('trace-1.jsonl')).header).toMatchObject({ trace: 1, model: 'register', nodes: ['127.0.0.1:23871'] });
  expect(parseScenario(parse(textOf('scenario-1.yaml')))).toMatchObject({
    durationMs: 9002,
    faults: [{ fault: 'kill', node: 'leader', atMs: 3000, forMs: 3002 }],
    workload: { kind: 'register', operations: 451 },
  });
});

it('replay 1 repeats its violation', () => {
  const { subject, mutant, plan } = parseReplay(JSON.parse(textOf('replay-1.replay')), 'replay-1.replay');
  expect(simulate(protocolNamed(subject).subject(mutant), plan).violation?.invariant).toBe('durable-before-acknowledged');
});

it('a campaign folder has its plan and its finished run', () => {
  const { plan, done, left } = CampaignState.open(sample('campaign-1'));
  expect([plan.runs, left]).toEqual([1, []]);
  expect(done).toMatchObject([{ seed: 1, verdict: 'pass', figures: { acknowledged: 72 } }]);
});

it('plan 1 and watch configuration 1 are read', () => {
  const { nodes } = parsePlan(parse(textOf('plan-1.yaml')), 'plan-1.yaml', textOf);
  expect(nodes.map(({ region }) => region)).toEqual(['frankfurt', 'frankfurt', 'virginia', 'virginia', 'singapore']);
  const environment = { WATCHER_PASSWORD: 'password', WATCH_TOKEN: 'a-token-that-is-long-enough', SLACK_URL: 'https://example.org/hook' };
  const { clusters } = parseWatch(parse(textOf('watch-1.yaml')), 'watch-1.yaml', { environment, textOf });
  expect(clusters.map(({ name }) => name)).toEqual(['orders', 'keys']);
});

it('a recording of watch has all its observations', () => {
  const { observations, gaps } = readRecording(sample('recording-1'));
  expect([[...observations].length, gaps]).toEqual([8, []]);
});
