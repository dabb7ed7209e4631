/** A program as a subject of the simulator: the same world, faults, workload, judge and shrinking as for any protocol. */

import { LightconeError, type Node, type NodeId, Random, type Reply, type Request, schema } from '../../../base/core/index.ts';
import {
  CausedFaults,
  drawPlan,
  type FaultReactions,
  goalsOf,
  Invariants,
  type Plan,
  type Printed,
  type Subject,
} from '../../../simulator/index.ts';
import { type Fault, resolveFault, targetResolver } from '../../../verdicts/scenario/index.ts';
import type { CheckedProgram, CheckedService, DatabaseName, Instance } from '../../definition/index.ts';
import { databaseNodesOf, isGeneralFault, type ProgramFault, programFaults } from '../../definition/index.ts';
import { chooseEngine, databases } from '../databases/databases.ts';
import { serverNodeOf } from '../databases/lockstep/server-node.ts';
import { createDatabaseRoutes } from '../databases/logins/database-routes.ts';
import type { FaultTargets } from '../faults/fault-kind.ts';
import { LOSE_ANSWER } from '../faults/incident.ts';
import { setFirstDate } from '../faults/kinds/calendar.ts';
import { effects } from '../faults/kinds.ts';
import { forgetDenials } from '../runtime/container/denials.ts';
import { forgetSharedState } from '../runtime/container/untested.ts';
import { diskOf, removeDisks } from '../runtime/disk/disks.ts';
import { detectTsxInThisRun } from '../runtime/modules/tsx-process.ts';
import { Kernel } from '../runtime/network/kernel.ts';
import { createConnectionQueues, type Segment } from '../runtime/network/segment.ts';
import { releaseRun } from '../runtime/process/after-run.ts';
import { type Life, stopRun } from '../runtime/process/life.ts';
import { undoPatchesOfEarlierRun } from '../runtime/process/patches.ts';
import { shortenStackPaths } from '../runtime/process/stack-traces.ts';
import { type Backends, backendsOf } from './backends.ts';
import { CONTAINER_VARIABLES, environmentOf } from './environment.ts';
import { createMailRoutes } from './mail/mail-routes.ts';
import { NodeOfProgram } from './node-of-program.ts';
import { carriedOut, type Operation } from './operation.ts';
import { Production } from './production.ts';
import { releasesOf } from './rollout/releases.ts';
import { type Releases, Rollout } from './rollout/rollout.ts';
import { isRolloutStep, MIGRATION_NODE, stepWords } from './rollout/settings.ts';
import { RunOfProgram } from './run-of-program.ts';
import { segments } from './segment-words.ts';
import { settingsOf } from './settings.ts';
import { instancesOf, urlOfInstance } from './start-command.ts';
import { tapOf } from './tap.ts';

/** How long a client waits for an answer. */
const PATIENCE_US = 3_000_000;
/** The time scale of services over HTTP: faults last some of these, runs some more. */
const TIMEOUT_MS = 500;
/** Operations of one run, about. */
const OPERATIONS = 100;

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

const isDatabase = (name: string): name is DatabaseName => Object.hasOwn(databases, name);

/** Nodes by their names: the services, and behind them the databases. */
export const namesOf = (services: number, backends: readonly string[] = []): ReadonlyMap<string, NodeId> =>
  new Map([...Array.from({ length: services }, (_, i) => `n${i + 1}`), ...backends].map((name, i) => [name, i + 1]));

export const faultTargetsOf = (program: CheckedService, nodes: number): FaultTargets => ({
  services: instancesOf(program, nodes).map(({ name }) => name),
  databases: databaseNodesOf(program),
  realDatabases: databaseNodesOf({ ...program, databases: program.databases.filter((name) => chooseEngine(name, program.engine).isReal) }),
  clusters: program.clusters ?? [],
  hosts: program.checkedHosts?.map(({ name }) => name) ?? [],
});

type RunParts = ConstructorParameters<typeof CausedFaults>[0];

interface Deployment {
  readonly program: CheckedService;
  readonly run: RunOfProgram;
  /** Those of the release that starts. */
  readonly backends: Backends;
  readonly releases?: Releases | undefined;
}

function createNode({ program, run, backends }: Deployment, id: NodeId, servers: number): Node<Segment, null, Printed> {
  const { tcpResets, afterSetup, experiment, periodic, containerVariables, quietServers, lazyServers } = run.settings;
  const services = run.resize(servers).length;
  const migrating = run.rollout?.beforeStart(id) ?? null;
  if (migrating !== null) return migrating;
  const name = run.servers[id - 1] as string;
  const set = run.replicas.of(name);
  const start = (life: Life): void => {
    if (id <= services) run.startInstance(life, id);
    else if (isDatabase(name) && program.databases.includes(name))
      backends.start(name, life, run.startsAgain(id), {
        opensContents: experiment !== undefined,
        isQuiet: quietServers,
        isLazy: lazyServers,
      });
    else if (set !== undefined) set.start(name, life, run.startsAgain(id));
    else run.hostAt(id)?.start(life);
    if (run.production !== null && set === undefined) serverNodeOf(life)?.skipIdleWakeUps();
    if (periodic !== undefined) serverNodeOf(life)?.skipLongIdleTimes();
  };
  const usual = containerVariables ? CONTAINER_VARIABLES : {};
  const env = id <= services ? { ...usual, ...environmentOf(run.rollout?.programOf(id) ?? program, id, services) } : { HOSTNAME: name };
  const kernel = run.kernelOf(id, tcpResets);
  // The setup ran as node 1 of seed 1, whose ids must not be drawn again.
  const salt = Number(id === 1 && afterSetup);
  const surroundings = { ...run.network, ...run.listeners, ...run.production?.hooksOf(id) };
  return new NodeOfProgram({ id, name, service: run.serviceOf(id), env, salt, kernel, start, ...surroundings });
}

/** The steps of a rollout stand among the faults of a plan. */
function withSteps(reactions: FaultReactions, rollout: Rollout): FaultReactions {
  return {
    began: (fault) => (isRolloutStep(fault) ? rollout.begin(fault) : reactions.began(fault)),
    ended: (fault) => reactions.ended(fault),
    healed: () => reactions.healed(),
  };
}

/** Sets a run up as its plan says, before any node starts. */
function beginRun({ program, run, backends, releases }: Deployment, parts: RunParts, reach: (goal: string) => void): FaultReactions | null {
  const { settings } = run;
  setFirstDate(run.clocks, parts.world.plan.faults);
  if (settings.relativeStacks) shortenStackPaths((instancesOf(program, 1)[0] as Instance).entry, releases?.previous.folders);
  if (settings.compilesAsTsx) detectTsxInThisRun();
  if (settings.databaseRoutes) run.routes.push(...createDatabaseRoutes(program));
  if (settings.acceptsMail) run.routes.push(...createMailRoutes(program.mailHosts ?? [], { store: run.mail, state: run.state }));
  run.tap = tapOf(parts.observer);
  const controls = new CausedFaults(parts);
  run.hasMigrationNode = parts.world.plan.backends?.at(-1) === MIGRATION_NODE;
  backends.prepareDisks(run.resize(parts.world.plan.nodes).length);
  const idOf = (name: string): NodeId => run.servers.indexOf(name) + 1;
  for (const layout of program.clusters ?? [])
    run.replicas.add({ layout, servers: backends.serversOf(layout), controls, listener: run.tap, idOf, reach });
  if (!settings.production) return null;
  run.production = new Production(run, controls, { seed: parts.world.plan.seed, reach, allowUncaught: program.allowUncaught });
  if (settings.rollout === undefined) return run.production;
  if (releases === undefined) throw new LightconeError('LC_USAGE', 'the run is a rollout: name its previous release with --upgrade-from');
  run.rollout = new Rollout(releases, settings.rollout, run, controls, reach);
  if (run.hasMigrationNode) run.production.watchInstances(run.rollout.log);
  return withSteps(run.production, run.rollout);
}

export interface DeployedSubject {
  readonly subject: Subject;
  /** What its nodes share in the latest run. */
  currentRun(): RunOfProgram;
}

/** The nodes alone, without clients, and what they share in the current run. */
export function deployed(program: CheckedService): DeployedSubject {
  let run: RunOfProgram;
  const backends = backendsOf(program);
  const releases = releasesOf(program);
  const oldBackends = releases && backendsOf({ ...releases.previous.program, name: `${program.name} at ${releases.previous.label}` });
  const backendsOfRun = (): Backends => (run.settings.rollout?.from === 'old' ? (oldBackends ?? backends) : backends);
  const hasCodeInSetup = [program, releases?.previous.program].some((one) => one?.setupSteps?.steps.some(({ kind }) => kind !== 'sql'));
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
    drawSettings: () => ({
      timeoutMs: TIMEOUT_MS,
      tcpResets: true,
      relativeStacks: true,
      compilesAsTsx: true,
      acceptsMail: true,
      containerVariables: true,
      ...(program.databases.length > 0 && { databaseRoutes: true }),
      ...(hasCodeInSetup && { afterSetup: true }),
      ...backends.settings,
    }),
    mustConverge: () => false,
    afterRun: () => ({ survived: [...run.survived.values()], mayHideViolation: run.mayHideViolation }),
    invariants(_reach, _world, settings) {
      run = new RunOfProgram(program, settingsOf({ settings }));
      removeDisks();
      releaseRun();
      undoPatchesOfEarlierRun();
      forgetDenials();
      forgetSharedState();
      return new Invariants();
    },
    operatorActions: [LOSE_ANSWER, ...effects.keys(), ...Object.keys(stepWords)],
    reactToFaults: (parts, reach) => beginRun({ program, run, backends: backendsOfRun(), releases }, parts, reach),
    createQueues: (settings) => (settingsOf({ settings }).production ? createConnectionQueues() : undefined),
    faulted(id, fault, phase) {
      const disk = diskOf(id);
      if (fault === 'action' && phase === 'start' && run.production === null) run.hostAt(id)?.loseNextAnswer();
      if (fault === 'power-loss' || fault === 'disk-loss') run.kernelOf(id)?.[phase === 'start' ? 'powerOff' : 'powerOn']();
      if (fault === 'disk-full') disk.full += phase === 'start' ? 1 : -1;
      else if (fault === 'power-loss' && phase === 'start') disk.losePower();
      else if (fault === 'disk-loss' && phase === 'start') disk.lose();
    },
    afterKill: (node) => (node instanceof NodeOfProgram ? node.killed() : []),
    answerWhileDown: (id, segment) => run.kernelOf(id)?.answer(segment as Segment) ?? null,
    ...backends.ofSubject,
    backends: [...databaseNodesOf(program), ...faultTargetsOf(program, 0).hosts],
    create: (id, { length }) => createNode({ program, run, backends: backendsOfRun() }, id, length),
    client: () => null,
  };
  return { subject: { ...subject, beyond: goalsOf(subject).map(({ name }) => name) }, currentRun: () => run };
}

/** The same subject, which calls `begin` when a run has been set up, before any node starts. */
export const beginningWith = (subject: Subject, begin: (parts: RunParts) => void): Subject => ({
  ...subject,
  reactToFaults(parts, reach) {
    const reactions = subject.reactToFaults?.(parts, reach) ?? null;
    begin(parts);
    return reactions;
  },
});

export const serviceSubject = (program: CheckedService): Subject => deployed(program).subject;

export function programSubject(program: CheckedProgram): DeployedSubject {
  const { subject: services, currentRun } = deployed(program);
  const subject: Subject = {
    ...services,
    model: program.model,
    client(id, [server = 1]) {
      const url = urlOfInstance(instancesOf(program, server).at(-1) as Instance);
      return new NodeOfProgram({
        id,
        name: `the client of n${server}`,
        env: {},
        ...currentRun().listeners,
        kernel: currentRun().settings.tcpResets ? new Kernel() : undefined,
        names: new Map([[`n${server}`, server]]),
        start: () => undefined,
        ask: (life, request, answer) => ask(program, url, life, request, answer),
      });
    },
  };
  return { subject, currentRun };
}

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
export function drawProgramPlan(subject: Subject, seed: number, nodes: number, asked: readonly ProgramFault[]): Plan {
  const faults = asked.filter(isGeneralFault);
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
