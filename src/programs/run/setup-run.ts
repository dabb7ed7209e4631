/**
 * Runs the `setup` of a program once, as the only process of a simulation with a fixed seed and no faults, and takes a snapshot of
 * each database. So every run, in any process, begins with the same bytes.
 */
import { realpathSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import { LightconeError, type NodeId } from '../../core/index.ts';
import { Invariants, type RunControls, type Subject, simulate } from '../../simulation/index.ts';
import { addressIn, databaseAddressesOf, type ServerAddress } from '../databases/addresses.ts';
import type { SqlClient } from '../databases/database.ts';
import { type DatabaseName, databases, sqlTargetOf } from '../databases/databases.ts';
import type { Snapshot } from '../databases/engine.ts';
import { libraryPath } from '../databases/libraries.ts';
import type { RealEngine } from '../databases/lockstep/engine.ts';
import { createDatabaseRoutes } from '../databases/logins/database-routes.ts';
import type { SqlFile } from '../databases/migrations.ts';
import { hostNamesOf } from '../databases/replicas/layout.ts';
import { creationsOf, type ServersDefinition } from '../databases/server-options.ts';
import type { CheckedService } from '../definition/definition.ts';
import type { Instance } from '../definition/deployment.ts';
import { load } from '../runtime/modules/load.ts';
import type { Segment } from '../runtime/network/segment.ts';
import { type Life, takeRefusal } from '../runtime/process/life.ts';
import { withAdvice } from './advice.ts';
import { type PendingSetup, takePendingSetups } from './backends.ts';
import { NodeOfProgram } from './node-of-program.ts';
import { instancesOf, prepareEnvironment } from './start-command.ts';
import { drawProgramPlan, environmentOf, namesOf, serviceSubject } from './subject.ts';

const LIMIT_MS = 600_000;
/** A script that does not await its work has ended when it has sent nothing for this long, and waits for no answer. */
const QUIET_US = 5_000_000;
const RARE_SEED = 0x9e37_79b9;
const CLEAN_EXIT = 'it ended itself with code 0';

class Traffic extends Invariants {
  readonly ports = new Set<number>();
  readonly #unanswered = new Set<number>();
  #messages = 0;

  override sent(_from: NodeId, _to: NodeId, message: unknown): void {
    const { kind, fromOpener, port, target } = message as Segment;
    if (kind === 'ack') return;
    this.#messages++;
    this.ports.add(target);
    if (kind === 'data' && fromOpener) this.#unanswered.add(port);
    else this.#unanswered.delete(port);
  }

  async quiet(life: Life): Promise<void> {
    for (let before = -1; before !== this.#messages || this.#unanswered.size > 0; ) {
      before = this.#messages;
      await new Promise<void>((resolve) => life.schedule(QUIET_US, resolve));
    }
  }
}

/** The setup has no replicas: each of their host names leads to the one server of their database. */
function hostsOfSetup(program: CheckedService): ReadonlyMap<string, NodeId> {
  const aliases = program.databases.flatMap((name, i) => hostNamesOf(name, program).map((host) => [host, i + 2] as const));
  return new Map([...namesOf(1, program.databases), ...aliases]);
}

/** A server that demands replicas would refuse every write. */
function serversOfSetup({ servers = {} }: CheckedService): ServersDefinition {
  const settings = Object.entries(servers.redis?.settings ?? {}).filter(([name]) => !/^min.(replicas|slaves).to.write$/i.test(name));
  return servers.redis === undefined ? servers : { ...servers, redis: { ...servers.redis, settings: Object.fromEntries(settings) } };
}

/**
 * A run with the same seed draws the same ids as the setup. MongoDB would take its writes for retries of the setup's, and skip them.
 * Programs with only PostgreSQL and Redis keep seed 1, because their saved runs depend on it.
 */
function seedOfSetup(program: CheckedService): number {
  return program.databases.every((name) => name === 'postgres' || name === 'redis') ? 1 : RARE_SEED;
}

interface SqlWork {
  readonly client: SqlClient;
  /** The address of the client's package. */
  readonly library: string;
  readonly url: string;
  readonly files: readonly SqlFile[];
}

/** The databases that `servers` names are created first. Throws LC_ENVIRONMENT. */
function sqlWorkOf({ program, setup }: PendingSetup): readonly SqlWork[] {
  const work = (name: DatabaseName, { url }: ServerAddress, files: readonly SqlFile[]): readonly SqlWork[] => {
    const client = databases[name].sql;
    return client === undefined || files.length === 0
      ? []
      : [{ client, library: pathToFileURL(libraryPath(client.library)).href, url, files }];
  };
  const creations = program.databases.flatMap((name) => {
    const files = creationsOf(name, program.servers);
    return work(name, addressIn(databaseAddressesOf({ databases: [name] }), name), files);
  });
  if (setup.kind !== 'sql' || setup.files.length === 0) return creations;
  const { name } = sqlTargetOf(program.databases);
  return [...creations, ...work(name, addressIn(databaseAddressesOf(program), name), setup.files)];
}

async function perform({ program, setup }: PendingSetup, life: Life, traffic: Traffic, sqlWork: readonly SqlWork[]): Promise<void> {
  prepareEnvironment(life, instancesOf(program, 1)[0] as Instance);
  const addresses = databaseAddressesOf(program);
  for (const { client, library, url, files } of sqlWork)
    await client.run(files, url, ((await load(library)) as { readonly default: unknown }).default);
  if (setup.kind === 'function') await setup.run(addresses);
  else if (setup.kind === 'module') {
    await load(setup.url.href);
    await traffic.quiet(life);
    if (process.exitCode) throw new Error(`it set the exit code ${process.exitCode}`);
  }
}

/** Returns the traffic of a setup that succeeded. Throws LC_FILE otherwise. */
function simulateSetup(pending: PendingSetup): Traffic {
  const { program, setup } = pending;
  const services = serviceSubject({
    ...program,
    checkedSetup: undefined,
    checkedHosts: [],
    clusters: undefined,
    servers: serversOfSetup(program),
  });
  const traffic = new Traffic();
  const main = setup.kind === 'module' ? realpathSync(setup.url) : null;
  const sqlWork = sqlWorkOf(pending);
  let controls: RunControls | undefined;
  let failure: string | null | undefined;
  let printed = '';
  const end = (reason: string | null): void => {
    if (failure === undefined) failure = reason === null || reason === CLEAN_EXIT ? null : reason + printed;
    controls?.stop();
  };
  const failed = (error: unknown): void => end(withAdvice((error instanceof Error && error.message) || String(error)));
  const setupProcess = new NodeOfProgram({
    id: 1,
    name: 'the setup',
    env: environmentOf(program, 1, program.nodes),
    names: hostsOfSetup(program),
    routes: createDatabaseRoutes({ ...program, clusters: undefined }, true),
    listener: {
      failed,
      printed(method, text) {
        if (/err/.test(method)) printed = `; it printed: ${text.split('\n')[0]}`;
      },
    },
    start(life) {
      life.main = main;
      perform(pending, life, traffic, sqlWork).then(() => end(null), failed);
    },
  });
  const subject: Subject = {
    ...services,
    create: (id, ...rest) => (id === 1 ? setupProcess : services.create(id, ...rest)),
    invariants(...args) {
      services.invariants?.(...args);
      return traffic;
    },
  };
  const plan = drawProgramPlan(subject, seedOfSetup(program), 1, []);
  const alone = { ...plan, clients: 0, durationMs: LIMIT_MS, clockOffsetUs: 0, workload: { ...plan.workload, planned: [] } };
  const control = (given: RunControls): void => {
    controls = given;
  };
  const { violation } = simulate(subject, alone, { control });
  const hasConnected = program.databases.some((name) => traffic.ports.has(databases[name].port));
  if (failure === null && (hasConnected || program.setup === undefined)) return traffic;
  if (failure === null) failure = 'it connected to no database; it has to run the migrations itself, which a file of settings does not do';
  const reason = failure ?? violation?.message ?? `it did not end within ${LIMIT_MS / 1000} s of simulated time`;
  throw new LightconeError('LC_FILE', `the \`setup\` of ${program.name} failed: ${reason}`);
}

function takeSnapshots(pending: PendingSetup): ReadonlyMap<DatabaseName, Snapshot> {
  const { ports } = simulateSetup(pending);
  const snapshots = new Map<DatabaseName, Snapshot>();
  for (const [name, engine] of pending.engines) {
    if (!ports.has(databases[name].port)) continue;
    if (engine.snapshot === undefined) {
      const what = `the \`setup\` of ${pending.program.name} uses ${name}, but ${engine.label} cannot keep what it wrote`;
      throw new LightconeError('LC_NOT_SIMULATED', `${what}: use the real server (see \`npx lightcone doctor\`)`);
    }
    if (engine.isReal) databases[name].beforeSnapshot?.((engine as RealEngine).server);
    snapshots.set(name, engine.snapshot());
  }
  return snapshots;
}

/** Within a turn, before its runs. The error of a setup is thrown by the runs of its own program. */
export function runPendingSetups(): void {
  for (const pending of takePendingSetups()) {
    try {
      pending.result = takeSnapshots(pending);
    } catch (error) {
      pending.result = error instanceof LightconeError ? error : new LightconeError('LC_FILE', `the \`setup\` failed: ${error}`, {}, error);
    }
    takeRefusal();
  }
}
