/** Each of the seven tests on simulated protocols: one that is correct, and one that is broken in the way that it tests. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { describe, expect, onTestFinished, test } from 'vitest';
import { type Effects, type Input, type NodeId, StateNode } from '../../base/core/index.ts';
import { defineProgram } from '../../services/definition/index.ts';
import { defineProtocol, Invariants, type ProtocolDefinition } from '../../simulator/index.ts';
import { protocols } from '../built-in-protocols/index.ts';
import { ConsensusTestFramework, DistributedKnowledgeValidator } from './index.ts';

type Write = { readonly key: number; readonly value: number };

type Forwarded = { client: NodeId; id: number; session: number; op: Write; writes: boolean; answer?: number | null };

/** Acknowledges a write at once, and sends it to the others once. */
class Careless extends StateNode<{ values: { [key: number]: number } }, Write, never> {
  readonly peers: readonly NodeId[];

  constructor(peers: readonly NodeId[]) {
    super({ values: {} });
    this.peers = peers;
  }

  step(input: Input<Write, never>, out: Effects<Write, never, never>): void {
    const { values } = this.state;
    if (input.kind === 'message') values[input.message.key] = input.message.value;
    if (input.kind !== 'request') return;
    const { id, session, mode, op } = input.request;
    const { key, value } = op as Write;
    if (mode === 'write') {
      values[key] = value;
      for (const peer of this.peers) out.send(peer, { key, value }, 0);
    }
    out.reply(input.from, { id, session, outcome: 'ok', value: mode === 'write' ? null : (values[key] ?? null) });
  }
}

const careless = (replicas: number): ProtocolDefinition =>
  defineProtocol({ name: 'careless', create: (_id, peers) => new Careless(peers.slice(0, replicas)), survives: ['partition'] });

function mutant(name: string, id: string): ProtocolDefinition {
  const protocol = protocols.find((each) => each.name === name) as ProtocolDefinition;
  return { ...protocol, subject: () => protocol.subject(id) };
}

type Target = string | ProtocolDefinition;
const validator = (target: Target) => new DistributedKnowledgeValidator(target, { nodes: 4 });
const framework = (target: Target) => new ConsensusTestFramework(target, { nodes: 4 });
const tests = {
  bounds: (target: Target) => validator(target).testEventualConsistencyBounds({ writeOperations: 20 }),
  splits: (target: Target) => validator(target).testSplitBrainPrevention([[1, 3]]),
  liars: (target: Target) => validator(target).testByzantineFaultTolerance(1),
  linearizability: (target: Target) => validator(target).testLinearizabilityViolations(200),
  partitionWithLiars: (target: Target) => framework(target).testByzantineTolerance(['node1']),
  partition: (target: Target) => framework(target).testSplitBrainPrevention({ partitionGroups: [1, 3], durationSeconds: 5 }),
  convergence: (target: Target) => framework(target).testEventualConsistencyConvergence({ partitionDurationSeconds: 5 }),
};
const names = Object.keys(tests) as (keyof typeof tests)[];

test.each(names)('%s passes on PBFT', async (name) => {
  const { verdict, reason } = await tests[name]('pbft');
  expect([verdict, reason]).toEqual(['PASS', undefined]);
});

test.each([
  ['bounds', careless(3), /^node-4 never returned \d+ of 20 acknowledged writes, such as that of key \d+;/],
  ['splits', careless(4), /Split-brain detected: 2 leaders elected/],
  ['liars', mutant('pbft', 'prepare-quorum-short'), /lied \(.*seed \d+\): /],
  ['linearizability', careless(4), /read/],
  ['partitionWithLiars', mutant('pbft', 'prepare-quorum-short'), /node-1 lied \(.*seed \d+\): /],
  ['partition', careless(4), /Split-brain detected: 2 leaders elected/],
  ['convergence', careless(4), /^not converged 60 s after the heal: node-1 never returned/],
] as const)('%s fails on a protocol that is broken in this way', async (name, target, reason) => {
  expect(await tests[name](target)).toMatchObject({ verdict: 'FAIL', reason: expect.stringMatching(reason) });
});

test('a simulated store that applies concurrent writes in the order of their arrival does not converge', async () => {
  const unordered = defineProtocol({ name: 'unordered', model: null, create: (_id, peers) => new Careless(peers), survives: [] });
  const reason = expect.stringContaining('the nodes disagree about');
  expect(await tests.bounds(unordered)).toMatchObject({ verdict: 'FAIL', violated: ['convergence'], reason });
});

/** One server holds the data, and the others forward to it. The third server never answers a client. */
class Forwarding extends StateNode<{ values: { [key: number]: number } }, Forwarded, never> {
  readonly self: NodeId;

  constructor(self: NodeId) {
    super({ values: {} });
    this.self = self;
  }

  step(input: Input<Forwarded, never>, out: Effects<Forwarded, never, never>): void {
    if (input.kind === 'request' && this.self !== 3) {
      const { id, session, mode, op } = input.request;
      out.send(1, { client: input.from, id, session, op: op as Write, writes: mode === 'write' }, 0);
    }
    if (input.kind !== 'message') return;
    const { client, id, session, op, writes, answer } = input.message;
    if (answer !== undefined) return out.reply(client, { id, session, outcome: 'ok', value: answer });
    if (writes) this.state.values[op.key] = op.value;
    out.send(input.from, { ...input.message, answer: writes ? null : (this.state.values[op.key] ?? null) }, 0);
  }
}

test.each(['bounds', 'splits', 'linearizability', 'partition', 'convergence'] as const)(
  '%s is undecided if a server never answers',
  async (name) => {
    const mute = defineProtocol({
      name: 'mute',
      create: (id) => new Forwarding(id),
      survives: ['partition'],
      mayStall: () => 'it has no failover',
    });
    expect(await tests[name](mute)).toMatchObject({ verdict: 'UNKNOWN', reason: expect.stringContaining('node-3') });
  },
);

class Anything extends Invariants {}

test.each(['liars', 'partitionWithLiars'] as const)('%s is undecided if an honest server never answers', async (name) => {
  const create = (id: NodeId) => Object.assign(new Careless([]), id === 3 ? { step: () => undefined } : {});
  const mute = defineProtocol({
    name: 'mute',
    create,
    model: null,
    invariants: () => new Anything(),
    survives: ['partition'],
    survivesLiars: () => 1,
  });
  expect(await tests[name](mute)).toMatchObject({ verdict: 'UNKNOWN', reason: expect.stringContaining('node-3 answered no request') });
});

test('a service whose third instance fails every request is undecided', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-broken-instance-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const server = `import { createServer } from 'node:http';
    const values = new Map();
    createServer(async (request, response) => {
      const [, key, value] = request.url.split('/');
      if (process.env.BROKEN) return response.writeHead(500).end();
      if (process.env.OWNER) return response.end(await (await fetch(process.env.OWNER + request.url)).text());
      if (value !== undefined) values.set(key, value);
      response.end(values.get(key) ?? 'null');
    }).listen(process.env.PORT);`;
  writeFileSync(join(folder, 'server.mjs'), server);
  const ask = async (url: string) => (await fetch(url)).json();
  const program = defineProgram({
    entry: pathToFileURL(join(folder, 'server.mjs')),
    nodes: 3,
    env: (self, [first, , third]) => ({
      OWNER: self.url === first?.url ? '' : (first?.url ?? ''),
      BROKEN: self.url === third?.url ? '1' : '',
    }),
    faults: [],
    model: 'kv',
    write: (url, key, value) => ask(`${url}/${key}/${value}`),
    read: (url, key) => ask(`${url}/${key}`),
  });
  const result = await new DistributedKnowledgeValidator(program).testLinearizabilityViolations();
  expect(result).toMatchObject({ verdict: 'UNKNOWN', reason: expect.stringMatching(/^node-3 answered no request/) });
});

describe('a protocol is judged by what it promises', () => {
  test.each([
    ['abd', 'PASS PASS SKIP PASS SKIP PASS PASS'],
    ['gossip', 'PASS SKIP SKIP SKIP SKIP SKIP PASS'],
    ['rumours', 'SKIP SKIP SKIP SKIP SKIP SKIP SKIP'],
    ['cart', 'PASS SKIP SKIP SKIP SKIP SKIP PASS'],
    ['2pc', 'SKIP PASS SKIP PASS SKIP PASS SKIP'],
    ['generals', 'SKIP SKIP PASS SKIP SKIP SKIP SKIP'],
  ])('%s: %s', async (target, expected) => {
    const verdicts: string[] = [];
    for (const name of names) verdicts.push((await tests[name](target)).verdict);
    expect(verdicts.join(' ')).toBe(expected);
  });

  test('replicas that are compared by their state fail if they never agree', async () => {
    expect(await tests.convergence(mutant('anti-entropy', 'one-branch'))).toMatchObject({ verdict: 'FAIL', convergenceAchieved: false });
  });
});
