/** Carries out the steps of a rollout, one after the other, and knows which release each instance runs. */
import { LightconeError, type NodeId } from '../../../../base/core/index.ts';
import type { FaultControls } from '../../../../simulator/index.ts';
import type { CheckedService, Instance } from '../../../definition/index.ts';
import { diskOf } from '../../runtime/disk/disks.ts';
import { stopRun } from '../../runtime/process/life.ts';
import { describeError } from '../failures/failure-report.ts';
import type { Production } from '../production.ts';
import type { PreviousRelease } from '../releases/release.ts';
import type { RunOfProgram } from '../run-of-program.ts';
import { CommandError, type Failure } from '../setup/work.ts';
import { instancesOf } from '../start-command.ts';
import { RECOVERY_MS } from '../supervisor.ts';
import { LoadBalancer } from './load-balancer.ts';
import { MigrationNode } from './migration-node.ts';
import type { Migrations } from './migrations.ts';
import { moveFiles } from './move-files.ts';
import { type LoggedOperation, RolloutLog } from './oracle/log.ts';
import { MIGRATION_NODE, type Release, type RolloutSettings, type RolloutStep } from './settings.ts';

/** Both releases of a program. */
export interface Releases {
  readonly current: CheckedService;
  readonly previous: PreviousRelease;
  /** What runs before the new release replaces the old one. */
  readonly upgrade: Migrations;
  migrationsOf(settings: RolloutSettings): Migrations;
}

/** Waits between two steps of the world until each condition that it yields holds. It is told false if the time was up first. */
type Work<T = void> = Generator<() => boolean, T, boolean>;

const POLL_US = 10_000;
/** Held requests get their turn before the next step. */
const PAUSE_US = 50_000;
/** A migration that gives up at a lock, as it should, is tried again. */
const GAVE_UP_AT_LOCK = /lock[ _]timeout|lock wait timeout|deadlock|could not obtain lock|statement timeout/i;
const MOST_ATTEMPTS = 10;
const RETRY_US = 7_000_000;
const MIGRATION_LIMIT_MS = 900_000;

export const ROLLOUT_GOALS = { migrated: 'rollout: migrated', mixed: 'rollout: mixed', rolledBack: 'rollout: rolled back' } as const;

/** The operation has succeeded on an instance of the new release. */
export const workedGoal = (operation: string): string => `rollout: worked ${operation}`;

export class Rollout {
  readonly settings: RolloutSettings;
  readonly balancer: LoadBalancer;
  readonly log: RolloutLog;
  /** How long the migrations took, and the upgrade of each instance, by the name of the node. */
  readonly durationsMs = new Map<string, number>();
  /** A step has failed, so no further step is carried out. */
  isAborted = false;
  stepsBegun = 0;
  readonly #releases: Releases;
  readonly #run: RunOfProgram;
  readonly #controls: FaultControls;
  readonly #reach: (goal: string) => void;
  readonly #migrations: Migrations;
  /** The release of each instance's next process, if a step has set it, and the release whose folder has its files. */
  readonly #wanted = new Map<NodeId, Release>();
  readonly #placed = new Map<NodeId, Release>();
  /** The nodes that run migrations. Null: the instance runs them in place of its service at its next start. */
  readonly #migrationNodes = new Map<NodeId, MigrationNode | null>();
  readonly #migrated = new Set<NodeId>();
  readonly #steps: RolloutStep[] = [];

  constructor(releases: Releases, settings: RolloutSettings, run: RunOfProgram, controls: FaultControls, reach: (goal: string) => void) {
    this.settings = settings;
    this.#releases = releases;
    this.#run = run;
    this.#controls = controls;
    this.#reach = reach;
    this.#migrations = releases.migrationsOf(settings);
    this.balancer = new LoadBalancer(run);
    this.log = new RolloutLog(run, controls, (id) => this.releaseOf(id));
  }

  get isOver(): boolean {
    return this.#steps.length === 0;
  }

  /** The release of the instance's latest process. */
  releaseOf(id: NodeId): Release {
    return this.#placed.get(id) ?? this.#firstReleaseOf(id);
  }

  #firstReleaseOf(id: NodeId): Release {
    return this.settings.oldInstances?.includes(this.#nameOf(id)) === true ? 'old' : this.settings.from;
  }

  programOf(id: NodeId): CheckedService {
    return this.releaseOf(id) === 'old' ? this.#releases.previous.program : this.#releases.current;
  }

  /** Null: its release does not have this service. */
  instanceOf(id: NodeId): Instance | null {
    const isAbsent = this.releaseOf(id) === 'old' && this.#releases.previous.newServices.includes(this.#run.serviceOf(id));
    return isAbsent ? null : (instancesOf(this.programOf(id), id).at(-1) as Instance);
  }

  /** Called before each start of a server. Returns the node that runs migrations there, or null for the server's usual process. */
  beforeStart(id: NodeId): MigrationNode | null {
    const name = this.#nameOf(id);
    if (this.#run.isInstance(id)) this.#place(id, this.#wanted.get(id) ?? this.#firstReleaseOf(id));
    if (name !== MIGRATION_NODE && !this.#migrationNodes.has(id)) return null;
    const run = this.#run;
    const node = new MigrationNode({ id, name, ...run.network, ...run.listeners, kernel: run.kernelOf(id, true), salt: 2 });
    diskOf(id).replacesHostFiles = true;
    this.#migrationNodes.set(id, node);
    return node;
  }

  #place(id: NodeId, release: Release): void {
    const { previous, current } = this.#releases.previous.folders;
    const folderOf = (one: Release): string => (one === 'old' ? previous : current);
    const before = this.#placed.get(id) ?? this.settings.from;
    if (before !== release) moveFiles(diskOf(id), folderOf(before), folderOf(release));
    this.#placed.set(id, release);
  }

  noteOperation(operation: LoggedOperation): void {
    this.log.operations.push(operation);
    if (operation.result.ok && operation.instance.release === 'new') this.#reach(workedGoal(operation.result.name));
  }

  /** The step is carried out after those that have begun before. */
  begin(step: RolloutStep): void {
    this.stepsBegun++;
    if (this.#steps.push(step) === 1) this.#resume(this.#work(), true);
  }

  #resume(work: Work, answer: boolean): void {
    const { value: condition } = work.next(answer);
    if (condition === undefined) return;
    const startUs = this.#controls.nowUs;
    const limitUs = (this.#migrationNodes.size > 0 ? MIGRATION_LIMIT_MS : RECOVERY_MS) * 1000;
    const poll = (): void => {
      const waitedUs = this.#controls.nowUs - startUs;
      const holds = condition();
      if (holds || waitedUs > limitUs) this.#resume(work, holds);
      else this.#controls.after(Math.max(POLL_US, waitedUs / 100), poll);
    };
    poll();
  }

  *#sleep(us: number): Work {
    const endUs = this.#controls.nowUs + us;
    yield () => this.#controls.nowUs >= endUs;
  }

  *#work(): Work {
    for (let [step] = this.#steps; step !== undefined; [step] = this.#steps) {
      this.isAborted ||= !(yield () => this.#run.starting() === null && !this.#run.isPreparing) || !(yield* this.#carryOut(step));
      if (!this.isAborted) yield* this.#sleep(PAUSE_US);
      this.#steps.shift();
    }
  }

  /** Returns false if the step has failed. Shrinking may have removed the step `migrate`, which no upgrade can do without. */
  *#carryOut({ name, node }: RolloutStep): Work<boolean> {
    const [id, job] = [node, MIGRATION_NODE].map((one) => this.#run.servers.indexOf(one) + 1) as [NodeId, NodeId];
    if (name === 'roll-back') return this.#wanted.has(id) ? yield* this.#replace(id, this.settings.from, name) : true;
    if (!this.#migratesOnInstances && !this.#migrated.has(job) && !(yield* this.#migrate(job))) return false;
    return name === 'migrate' || (yield* this.#replace(id, this.settings.to, name));
  }

  /** Without a database server, the data is on the disk of each instance. */
  get #migratesOnInstances(): boolean {
    return this.#releases.current.databases.length === 0 && this.#migrations.steps.length > 0;
  }

  *#migrate(id: NodeId): Work<boolean> {
    const { steps } = this.#migrations;
    const startUs = this.#controls.nowUs;
    this.#migrated.add(id);
    if (steps.length === 0) return true;
    this.#controls.report(id, `the migrations begin: ${steps.map(({ label }) => label).join(', ')}`);
    for (let [attempt, firstStep] = [1, 0]; ; attempt++) {
      const { failure, step } = yield* this.#attemptMigrations(id, firstStep);
      if (failure === null) break;
      const lines = [...describeError(failure.reason, false), ...failure.log];
      if (attempt === MOST_ATTEMPTS || failure.isFinal === true || !GAVE_UP_AT_LOCK.test(lines.join('\n')))
        return this.#failMigration(id, step, failure);
      this.#controls.report(id, `the migration ${steps[step]?.label} gives up at a lock, and is tried again`);
      firstStep = step;
      yield* this.#sleep(RETRY_US);
    }
    this.durationsMs.set(this.#nameOf(id), (this.#controls.nowUs - startUs) / 1000);
    this.#controls.report(id, 'the migrations have ended');
    this.#reach(ROLLOUT_GOALS.migrated);
    return true;
  }

  *#attemptMigrations(id: NodeId, firstStep: number): Work<{ readonly failure: Failure | null; readonly step: number }> {
    let ending: { readonly failure: Failure | null; readonly step: number } | undefined;
    this.#migrationNodes.get(id)?.start({
      migrations: this.#migrations,
      firstStep,
      watch: (life, label) => this.log.watchMigration(id, life, label),
      note: (text) => void this.log.migrationNotes.add(text),
      finished(failure, step) {
        ending = { failure, step };
      },
    });
    this.#controls.wake(id);
    yield () => ending !== undefined;
    return ending ?? { failure: { reason: `it did not end within ${MIGRATION_LIMIT_MS / 1000} s`, log: [] }, step: firstStep };
  }

  #failMigration(id: NodeId, step: number, { reason, log, nextStep }: Failure): false {
    const label = this.#migrations.steps[step]?.label ?? '';
    if (reason instanceof CommandError)
      throw stopRun(new LightconeError('LC_USAGE', `a rollout cannot run ${label}: ${reason.message}; ${reason.nextStep}`));
    this.log.failedMigration = { label, reason: describeError(reason, false), log, nextStep, atUs: this.#controls.nowUs };
    this.#controls.report(id, `the migration ${label} fails, and the rollout stops`);
    return false;
  }

  *#replace(id: NodeId, release: Release, step: RolloutStep['name']): Work<boolean> {
    const { balancer } = this;
    const run = this.#run;
    const { supervisor } = run.production as Production;
    const isDrained = balancer.drain(id);
    const startUs = this.#controls.nowUs;
    const servesRequests = run.listens(id);
    const isAlone = balancer.readyInstancesOf(run.serviceOf(id)).length === 0;
    // Other services may keep their connections to it, so its requests cannot be told from those of the other instances.
    balancer.isHolding = servesRequests && (isAlone || run.serviceOf(id) !== run.serviceOf(1));
    if (servesRequests) yield isDrained;
    const what = step === 'upgrade' ? `is replaced by the ${release} release` : `is rolled back to the ${release} release`;
    this.#controls.report(id, `${this.#nameOf(id)} ${what}`);
    run.tap?.replaces?.(this.#nameOf(id));
    if (step === 'roll-back') this.#reach(ROLLOUT_GOALS.rolledBack);
    this.#wanted.set(id, release);
    const migratesFirst = this.#migratesOnInstances && step === 'upgrade' && !this.#migrated.has(id);
    if (migratesFirst) this.#migrationNodes.set(id, null);
    const [isJob, hasStarted] = [run.hasFinished(id), supervisor.awaitNextStart(id)];
    supervisor.hasHadFault = true;
    if (!supervisor.replace(id, () => undefined)) this.#restart(id);
    if (servesRequests && !migratesFirst) yield () => !run.listens(id) || hasStarted();
    balancer.isHolding &&= isAlone;
    const isUp = (!migratesFirst || (yield* this.#migrateInstance(id))) && (yield hasStarted);
    // A job that ended by itself in the old release may migrate the database in the new one.
    if (isUp && isJob) yield () => run.hasFinished(id);
    balancer.restore(id);
    balancer.isHolding = false;
    if (step === 'upgrade') this.durationsMs.set(this.#nameOf(id), (this.#controls.nowUs - startUs) / 1000);
    if (isUp && new Set(run.instanceIds.map((other) => this.releaseOf(other))).size > 1) this.#reach(ROLLOUT_GOALS.mixed);
    return isUp;
  }

  /** If the migrations fail, the instance starts again with the release that it had. */
  *#migrateInstance(id: NodeId): Work<boolean> {
    const hasSucceeded = (yield () => this.#migrationNodes.get(id) !== null) && (yield* this.#migrate(id));
    this.#migrationNodes.delete(id);
    diskOf(id).replacesHostFiles = false;
    if (!hasSucceeded) this.#wanted.delete(id);
    this.#restart(id);
    return hasSucceeded;
  }

  #restart(id: NodeId): void {
    const node = this.#nameOf(id);
    this.#controls.after(0, this.#controls.begin({ fault: 'kill', node }, `${node} starts again`));
  }

  #nameOf(id: NodeId): string {
    return this.#run.servers[id - 1] as string;
  }
}
