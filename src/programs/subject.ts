/** A program as a subject of the simulator: the same world, faults, workload, judge and shrinking as for any protocol. */
import { realpathSync } from 'node:fs';
import vm from 'node:vm';
import { LightconeError, type NodeId, Random, type Reply, type Request, schema, synchronous } from '../core/index.ts';
import { type Fault, type FaultKind, resolveFault, targetResolver } from '../scenario/index.ts';
import { drawPlan, goalsOf, Invariants, type Plan, type Subject } from '../simulation/index.ts';
import { backendsOf } from './backends.ts';
import { type DatabaseName, databaseNames, databases } from './databases.ts';
import { type CheckedProgram, type CheckedService, type DatabaseAddresses, type NodeAddress, programFaults } from './definition.ts';
import { DATA_FOLDER } from './disk.ts';
import { diskOf, removeDisks } from './disks.ts';
import { Kernel } from './kernel.ts';
import { type Life, stopRun } from './life.ts';
import { NodeOfProgram } from './node-of-program.ts';
import { carriedOut, type Operation } from './operation.ts';
import { type Segment, segments } from './segment.ts';

const PORT = 8080;
/** How long a client waits for an answer. */
const PATIENCE_US = 3_000_000;
/** The time scale of services over HTTP: faults last some of these, runs some more. */
const TIMEOUT_MS = 500;
/** Operations of one run, about. */
const OPERATIONS = 100;

/** When the databases begin to probe an idle connection, with their default settings. */
const KEEP_ALIVE_US: { readonly [name in DatabaseName]: number } = { postgres: 7_200_000_000, redis: 300_000_000 };

/** By the loader of Node.js itself, also where a test runner has its own `import`. */
export function load(url: string): Promise<unknown> {
  const importModuleDynamically = vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER;
  return vm.compileFunction('return import(url)', ['url'], { importModuleDynamically })(url);
}

const inWords = (error: unknown): string => (error instanceof Error ? `${error.name}: ${error.message}` : String(error));

function ask(
  program: CheckedProgram,
  url: string,
  life: Life,
  { op }: Request,
  answer: (reply: Omit<Reply, 'id' | 'session'>) => void,
): void {
  const operation = op as unknown as Operation;
  let open = true;
  const end = (reply: Omit<Reply, 'id' | 'session'>): void => {
    if (open) answer(reply);
    open = false;
    patience.run = null;
  };
  const patience = life.schedule(PATIENCE_US, () => end({ outcome: operation.f === 'write' ? 'info' : 'fail', code: 'LC_TIMEOUT' }));
  carriedOut(program, operation, url).then((reply) => end({ ...reply, mode: 'linearizable' }), stopRun);
}

const service = { port: PORT, url: (host: string, port: number) => `http://${host}:${port}` };
const isDatabase = (name: string): name is DatabaseName => Object.hasOwn(databases, name);

/** How the node of that name is reached. */
function addressOf(name: string): DatabaseAddresses[DatabaseName] {
  const { port, url } = isDatabase(name) ? databases[name] : service;
  return { name, host: name, port, url: url(name, port) };
}

export const urlOf = (name: string): string => addressOf(name).url;

export const databaseAddresses = Object.fromEntries(databaseNames.map((name) => [name, addressOf(name)])) as DatabaseAddresses;

/** Nodes by their names: the services, and behind them the databases. */
export const namesOf = (services: number, backends: readonly string[] = []): ReadonlyMap<string, NodeId> =>
  new Map([...Array.from({ length: services }, (_, i) => `n${i + 1}`), ...backends].map((name, i) => [name, i + 1]));

/** The environment of one of `services` instances. */
export function environmentOf(program: CheckedService, id: NodeId, services: number): { readonly [name: string]: string } {
  const all = [...namesOf(services).keys()].map((name) => ({ ...addressOf(name), folder: DATA_FOLDER }));
  const self = all[id - 1] as NodeAddress;
  const env =
    typeof program.env === 'function' ? synchronous(program.env(self, all, databaseAddresses), '`env` of a program') : program.env;
  return { HOSTNAME: self.name, PORT: String(PORT), DATA_DIR: self.folder, ...env };
}

/** The nodes alone, without clients. */
export function serviceSubject(program: CheckedService): Subject {
  /** Each node that has started before in this run: then it is no mistake of the definition when a program does not come up. */
  const started = new Set<NodeId>();
  const again = (id: NodeId): boolean => {
    const before = started.has(id);
    started.add(id);
    return before;
  };
  const kernels = new Map<NodeId, Kernel>();
  const main = realpathSync(program.entry);
  const begin = (life: Life, id: NodeId): void => {
    const isFirst = !again(id);
    life.main = main;
    load(program.entry.href).catch((error: unknown) => {
      if (!isFirst) return life.fails(error);
      stopRun(new LightconeError('LC_FILE', `${program.name} cannot be started: ${inWords(error).split('\n')[0]}`));
    });
  };
  const backends = backendsOf(program);
  const subject: Subject = {
    name: program.name,
    version: 1,
    message: segments,
    record: schema.value,
    timers: ['wake'],
    model: null,
    withoutCas: true,
    goals: [],
    tolerates: () => programFaults,
    drawSettings: () => ({ timeoutMs: TIMEOUT_MS, tcpResets: true, ...backends.settings }),
    mustConverge: () => false,
    invariants() {
      started.clear();
      kernels.clear();
      removeDisks();
      return new Invariants();
    },
    faulted(id, fault, phase) {
      const disk = diskOf(id);
      if (fault === 'power-loss' || fault === 'disk-loss') kernels.get(id)?.[phase === 'start' ? 'powerOff' : 'powerOn']();
      if (fault === 'disk-full') disk.full += phase === 'start' ? 1 : -1;
      else if (fault === 'power-loss' && phase === 'start') disk.losePower();
      else if (fault === 'disk-loss' && phase === 'start') disk.lose();
    },
    afterKill: (node) => (node as NodeOfProgram).killed(),
    answerWhileDown: (id, segment) => kernels.get(id)?.answer(segment as Segment) ?? null,
    ...backends.ofSubject,
    create(id, { length }, { tcpResets }) {
      if (tcpResets === true && !kernels.has(id)) kernels.set(id, new Kernel());
      const kernel = kernels.get(id);
      const services = length - program.databases.length;
      const names = namesOf(services, program.databases);
      const database = program.databases[id - 1 - services];
      if (database !== undefined) {
        const start = (life: Life): void => backends.start(database, life, again(id));
        return new NodeOfProgram({
          id,
          name: database,
          env: { HOSTNAME: database },
          names,
          start,
          kernel,
          keepAliveUs: KEEP_ALIVE_US[database],
        });
      }
      return new NodeOfProgram({
        id,
        name: `n${id}`,
        env: environmentOf(program, id, services),
        names,
        kernel,
        start: (life) => begin(life, id),
      });
    },
    client: () => null,
  };
  return { ...subject, beyond: goalsOf(subject).map(({ name }) => name) };
}

export const programSubject = (program: CheckedProgram): Subject => ({
  ...serviceSubject(program),
  model: program.model,
  client(id, [server = 1], { tcpResets }) {
    const url = urlOf(`n${server}`);
    return new NodeOfProgram({
      id,
      name: `the client of n${server}`,
      env: {},
      kernel: tcpResets === true ? new Kernel() : undefined,
      names: new Map([[`n${server}`, server]]),
      start: () => undefined,
      ask: (life, request, answer) => ask(program, url, life, request, answer),
    });
  },
});

/** Links that are only slow: what else happens to messages is a fault, and has to be asked for. */
const calm = (links: Plan['links']): Plan['links'] => ({ ...links, tailPpm: 0, lossPpm: 0, duplicatePpm: 0 });

/**
 * Nobody knows which node of a program leads, if any does: a fault that would hit the leader or a follower hits any. Where
 * power may fail (`cuts`), that ends some of the processes, and not only those of one machine.
 */
function aimed(fault: Fault, nodes: number, cuts: 'never' | 'sometimes' | 'always', random: Random): Fault {
  const anybody = `n${random.between(1, nodes)}`;
  const known = JSON.parse(JSON.stringify(fault), (_, value: unknown) =>
    value === 'leader' || value === 'follower' ? anybody : value,
  ) as Fault;
  if (known.fault !== 'kill' || cuts === 'never' || (cuts === 'sometimes' && random.below(2) === 0)) return known;
  return { ...known, fault: 'power-loss', node: random.pick([known.node, known.node, 'majority', 'all']) };
}

/** Databases are cut off from services, but neither stopped nor killed. */
function among(fault: Fault, services: readonly string[], backends: readonly string[]): readonly Fault[] {
  if (backends.length === 0) return [fault];
  const nodes = 'node' in fault && fault.fault !== 'partition' ? services : [...services, ...backends];
  return resolveFault(fault, nodes, targetResolver(nodes, null));
}

/** The plan of a seed: the simulator's own, with the load of a small service and one client or more for each node. */
export function drawProgramPlan(subject: Subject, seed: number, nodes: number, faults: readonly FaultKind[]): Plan {
  const cuts = !faults.includes('power-loss') ? 'never' : faults.includes('kill') ? 'sometimes' : 'always';
  const kinds = cuts === 'always' ? [...faults, 'kill' as const] : faults;
  const drawn = drawPlan(subject, seed, { nodes, faults: kinds });
  const random = new Random(seed, 'program');
  const clients = nodes * random.between(1, 2);
  const thinkMaxUs = Math.floor((2000 * drawn.durationMs * clients) / OPERATIONS);
  const { backends = [] } = subject;
  const services = [...namesOf(nodes).keys()];
  return {
    ...drawn,
    nodes: nodes + backends.length,
    backends,
    clients,
    links: calm(drawn.links),
    clientLinks: calm(drawn.clientLinks),
    clockDriftPpm: 0,
    workload: {
      keys: random.pick([1, 2, 5]),
      thinkMinUs: 0,
      thinkMaxUs,
      readPpm: random.pick([300_000, 500_000, 800_000]),
      casPpm: 0,
      staleReads: false,
      adminPpm: 0,
      operations: 2 * OPERATIONS,
      placement: 'pinned',
      keyOrder: 'uniform',
    },
    faults: drawn.faults.flatMap((fault) => among(aimed(fault, nodes, cuts, random), services, backends)),
    // All that is sent becomes part of the run's hash.
    encoded: true,
    liveness: null,
  };
}
