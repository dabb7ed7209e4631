/**
 * Calls a public function with options and no other argument. That works because each function checks its options first.
 * A method is called on an empty instance of its class, unless it needs more to reach its check.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { protocols } from '../../../src/api/built-in-protocols/index.ts';
import { HybridClock } from '../../../src/api/clocks.ts';
import { SharedMap } from '../../../src/api/cluster.ts';
import * as crdt from '../../../src/api/crdt.ts';
import { Branch, memoryEventStore } from '../../../src/api/events.ts';
import { managedProcesses, proxyLinks } from '../../../src/api/nemesis.ts';
import { checkProgram, type OperationsDefinition, simulateProgram } from '../../../src/api/programs.ts';
import { connectStore, startStore } from '../../../src/api/store.ts';
import { workloadNamed } from '../../../src/api/workloads.ts';
import { root } from '../../../tools/modules.ts';
import type { OptionsParameter } from './find-parameters.ts';

type Callable = (...args: unknown[]) => unknown;
type Members = { readonly [name: string]: Callable };

const newest = { resolve: (values: readonly unknown[]) => values[0] };
const createLog = () => new crdt.MessageLog('a', new HybridClock({ now: Date.now }));
const receivers: { readonly [type: string]: () => object } = {
  EventStore: () => memoryEventStore(),
  Branch: () => new Branch(memoryEventStore(), 'a'),
  AddWinsSet: () => new crdt.AddWinsSet('a'),
  RemoveWinsSet: () => new crdt.RemoveWinsSet('a'),
  Cart: () => new crdt.Cart('a', { deletion: 'wins' }),
  Flag: () => new crdt.Flag('a', { wins: 'on' }),
  Highest: () => new crdt.Highest('a'),
  MessageLog: createLog,
  Register: () => new crdt.Register('a', newest),
  RegisterMap: () => new crdt.RegisterMap('a', newest),
  ReplicatedMap: () => new crdt.ReplicatedMap('a', (place) => new crdt.MapCounter(place)),
  ReplicatedRecord: () => new crdt.ReplicatedRecord('a', { count: (place) => new crdt.MapCounter(place) }),
  MapCounter: () => new crdt.ReplicatedMap('a', (place) => new crdt.MapCounter(place)).at('key'),
  Entries: () => new crdt.ReplicatedMap('a', (place) => ({ value: place.open('test', (_): _ is number => true) })).at('key').value,
  HybridClock: () => new HybridClock({ now: Date.now }),
  SharedMap: () => Object.create(SharedMap.prototype),
  Replicated: () => new crdt.Counter('a'),
  ProtocolDefinition: () => protocols[0] as object,
  Exercise: () => protocols[0] as object,
  WorkloadKind: () => workloadNamed('register'),
};

/** The arguments before the options, where undefined does not reach the check. */
function argumentsBefore({ callee, index }: OptionsParameter): readonly unknown[] {
  if (callee === 'MessageLog#merge') return [createLog().state()];
  if (callee.endsWith('#merge')) return [{}];
  if (callee === 'HybridClock#observe') return [{ ms: 0, count: 0 }];
  if (/^Store#/.test(callee)) return Array.from({ length: index }, () => 'key');
  if (callee === 'EventStore#state' && index > 0) return [{ initial: () => 0, evolve: () => 0 }, {}].slice(0, index);
  if (/^new (ConsensusTestFramework|DistributedKnowledgeValidator)$/.test(callee)) return ['raft'].slice(0, index);
  return Array.from({ length: index });
}

export class Caller {
  readonly #folder = mkdtempSync(join(tmpdir(), 'lightcone-options-'));
  readonly #service = { entry: join(this.#folder, 'service.cjs'), nodes: 1, seeds: 1, faults: [] };
  /** Instances that hold resources, by the name of their type. */
  #instances: { readonly [type: string]: object } = {};
  #close: () => Promise<unknown> = async () => undefined;

  async open(): Promise<void> {
    writeFileSync(this.#service.entry, "require('node:http').createServer((_, out) => out.end()).listen(process.env.PORT);");
    const server = await startStore();
    const [store, links] = [connectStore({ endpoints: server.endpoints }), await proxyLinks()];
    const processes = managedProcesses({ directory: this.#folder });
    this.#instances = { Store: store, Links: links, ProxyLinks: links, Processes: processes, RunProcesses: processes };
    this.#close = () => Promise.all([store.close().then(() => server.close()), links.close(), processes.stopAll(0)]);
  }

  async close(): Promise<void> {
    await this.#close();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** The field that selects the variant of a union which has `field`. */
  variantOf({ callee }: OptionsParameter, field: string): object {
    if (!/^Store#(get|list)$/.test(callee)) return {};
    return { session: { consistency: 'session' }, maxAgeMs: { consistency: 'local' } }[field] ?? {};
  }

  async call(parameter: OptionsParameter & { readonly entry: string }, options: unknown): Promise<void> {
    const { callee, index, entry } = parameter;
    const file = join(root, 'src/api', `${entry === 'lightcone' ? 'index' : entry.slice('lightcone/'.length)}.ts`);
    const exported = (await import(file)) as { readonly [name: string]: Callable & Members };
    const [, isConstructor, name = '', separator, member = ''] = /^(new )?(\w+)([.#])?(\w+)?$/.exec(callee) ?? [];
    const owner = exported[name] as Callable & Members;
    const callOn = (receiver: object): unknown => (receiver as Members)[member]?.(...Array.from({ length: index }, () => () => 1), options);
    const program: OperationsDefinition = { ...this.#service, operations: { get: ({ url }) => fetch(url) } };
    if (name === 'CheckContext') return void (await checkProgram({ ...program, check: callOn }));
    if (name === 'PrepareContext') return void (await checkProgram({ ...program, prepare: callOn }));
    if (name === 'Mailbox') return void (await checkProgram({ ...program, prepare: ({ mail }) => callOn(mail) }));
    if (name === 'ScenarioContext') return void (await simulateProgram(this.#service, async (_, context) => callOn(context)));
    // A definition or a target is checked when it is used.
    if (/^(ConsensusTestFramework|DistributedKnowledgeValidator)$/.test(name) && isConstructor && index === 0)
      return void (await Reflect.construct(owner, [options]).testSplitBrainPrevention());
    if (name === 'defineProgram') return void (await checkProgram(owner(options) as OperationsDefinition));
    const receiver = separator === '#' ? (this.#instances[name] ?? receivers[name]?.() ?? Object.create(owner?.prototype ?? null)) : owner;
    const args = [...argumentsBefore(parameter), options];
    const result = isConstructor ? Reflect.construct(owner, args) : separator ? receiver[member](...args) : owner(...args);
    await ((await result) as AsyncIterator<unknown> | undefined)?.next?.();
  }
}
