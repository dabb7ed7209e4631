/**
 * The surroundings of a program in production, for one run: a supervisor for its processes, a middlebox for its connections, and
 * the incidents of the plan. It also counts which faults took effect, and where.
 */

import type { NodeId } from '../../../base/core/index.ts';
import type { FaultControls, FaultReactions } from '../../../simulator/index.ts';
import { type Fault, momentaryFaults } from '../../../verdicts/scenario/index.ts';
import { asFormerly } from '../../wire/index.ts';
import type { EffectContext, Running, Target } from '../faults/effect-context.ts';
import { Effects } from '../faults/effects.ts';
import { effectGoal, placeGoal, RESTART_GOAL, sentGoal, TICK_GOAL } from '../faults/fault-coverage.ts';
import { type Incident, placeInWords } from '../faults/incident.ts';
import { effectOf, isIncident } from '../faults/kinds.ts';
import { Middlebox, type MiddleboxListener, type Passage } from '../faults/middlebox.ts';
import { placeKey } from '../faults/survey.ts';
import { usesGrpc } from '../runtime/modules/grpc-channels.ts';
import { currentFlow } from '../runtime/network/flows.ts';
import type { Life } from '../runtime/process/life.ts';
import { DeadlockWatch } from './deadlocks/deadlock-watch.ts';
import type { Program } from './node-of-program.ts';
import type { RunOfProgram } from './run-of-program.ts';
import { RECOVERY_MS, Supervisor, staysDown } from './supervisor.ts';

export interface ProductionOptions {
  readonly seed: number;
  readonly reach: (goal: string) => void;
  readonly allowUncaught: boolean | RegExp | undefined;
}

/** Sees the traffic of the instances. */
export interface InstanceWatcher {
  /** Returns the listener for a new process. */
  started(id: NodeId, life: Life): Omit<MiddleboxListener, 'failed'>;
  /** If present, an uncaught error that the program does not allow is reported here, and the run goes on. */
  crashed?(id: NodeId, error: string): void;
  /** So many crashes of the workers of a cluster do not end the run. */
  readonly toleratedWorkerCrashes?: number;
}

const POLL_US = 100_000;

interface Armed {
  readonly incident: Incident;
  readonly service: string;
  skip: number;
  times: number;
}

export class Production implements FaultReactions {
  readonly supervisor: Supervisor;
  /** Null unless the plan asks for it. */
  readonly deadlocks: DeadlockWatch | null;
  readonly #run: RunOfProgram;
  readonly #controls: FaultControls;
  readonly #reach: (goal: string) => void;
  readonly #running = new Map<NodeId, Running>();
  readonly #effects: Effects;
  readonly #troubles = new Map<Fault, () => void>();
  #armed: Armed[] = [];
  #lateResets = 0;
  #workerCrashes = 0;
  #watcher: InstanceWatcher | null = null;

  constructor(run: RunOfProgram, controls: FaultControls, { seed, reach, allowUncaught = false }: ProductionOptions) {
    this.#run = run;
    this.#controls = controls;
    this.#reach = reach;
    this.deadlocks = run.settings.failsAtDeadlocks === undefined ? null : new DeadlockWatch(run, controls);
    this.supervisor = new Supervisor(controls, {
      serviceOf: (id) => run.serviceOf(id),
      allows: (id, error) => {
        if (typeof allowUncaught === 'boolean' ? allowUncaught : error.search(allowUncaught) >= 0) return true;
        this.#watcher?.crashed?.(id, error);
        return this.#watcher?.crashed !== undefined;
      },
      survives: (crash, isOfWorker) =>
        (isOfWorker && ++this.#workerCrashes <= (this.#watcher?.toleratedWorkerCrashes ?? 0)) || run.survive(crash),
      firstStartUs: run.settings.startMs * 1000,
      restarted: () => reach(RESTART_GOAL),
    });
    this.#effects = new Effects({ run, controls, supervisor: this.supervisor, running: this.#running, seed });
    if (run.settings.periodic?.tickMs !== undefined) reach(TICK_GOAL);
    if (run.settings.burst === true) reach(effectGoal('burst', 'in one round'));
  }

  /** Grows whenever a service still feels a fault: a process ends, or finds that a connection is gone. */
  get aftereffects(): number {
    return this.#lateResets + this.supervisor.exits;
  }

  /** A channel of gRPC that a service has may still wait before it connects again. */
  get mayBeBackingOff(): boolean {
    return this.supervisor.hasHadFault && [...this.#running].some(([id, { life }]) => this.#run.isInstance(id) && usesGrpc(life));
  }

  /** Call it before the first process starts. */
  watchInstances(watcher: InstanceWatcher): void {
    this.#watcher = watcher;
  }

  get effects(): EffectContext {
    return this.#effects;
  }

  /** Carries out an incident at the request that is passing. */
  inject(incident: Incident, id: NodeId, passage: Passage): void {
    const { route, moment } = passage;
    route.hold();
    this.#controls.after(0, () => this.#carryOut(incident, { id, route, moment }, passage));
  }

  isBusy(id: NodeId): boolean {
    return this.#running.get(id)?.middlebox?.routes.some(({ isBusy }) => isBusy) === true;
  }

  /** What the node needs in order to take part. */
  hooksOf(id: NodeId): Pick<Program, 'attach' | 'ended'> {
    const isInstance = this.#run.isInstance(id);
    const listenerOf = (
      watcher: ReturnType<InstanceWatcher['started']> | undefined,
      carries: MiddleboxListener['carries'],
    ): MiddleboxListener => ({
      ...watcher,
      ...(carries && {
        carries: (...bytes) => {
          watcher?.carries?.(...bytes);
          carries(...bytes);
        },
      }),
      passes: (passage) => {
        watcher?.passes(passage);
        this.#passes(id, this.#run.settings.masksRandomValues ? passage : { ...passage, request: asFormerly(passage.request) });
      },
      failed: () => {
        if (this.supervisor.hasHadFault) this.#lateResets++;
        if (this.supervisor.hasHadFault) this.deadlocks?.noteDisturbance();
        this.supervisor.lostConnection(id);
        this.#effects.connectionFailed();
      },
    });
    return {
      attach: (wiring) => {
        const { life } = wiring;
        const middlebox = isInstance
          ? new Middlebox(wiring, listenerOf(this.#watcher?.started(id, life), this.deadlocks?.started(id, life)))
          : undefined;
        this.#running.set(id, { life, middlebox });
        return middlebox;
      },
      ended: isInstance ? () => this.#run.processEnded(id) : undefined,
    };
  }

  began(fault: Fault): void {
    if (!isIncident(fault)) return this.#noteGeneralFault(fault);
    const id = this.#run.servers.indexOf(fault.node) + 1;
    const { moment, skip = 0, times = 1 } = fault.options ?? {};
    if (moment === undefined) this.#carryOut(fault, { id }, null);
    else this.#armed.push({ incident: fault, service: this.#run.serviceOf(id), skip, times });
  }

  /** Aims an incident at the next matching request, also after the heal. The result withdraws it, and returns whether it has hit. */
  aimOnce(incident: Incident): () => boolean {
    const armed = { incident, service: this.#run.serviceOf(this.#run.servers.indexOf(incident.node) + 1), skip: 0, times: 1 };
    this.#armed.push(armed);
    this.#effects.repeated = incident;
    return () => {
      this.#effects.repeated = null;
      this.#armed = this.#armed.filter((other) => other !== armed);
      return armed.times === 0;
    };
  }

  #noteGeneralFault(fault: Fault): void {
    const id = 'node' in fault ? this.#run.servers.indexOf(fault.node) + 1 : 0;
    this.supervisor.hasHadFault = true;
    this.deadlocks?.noteDisturbance();
    if (this.#isFirstStart) this.#reach(effectGoal('first-start', this.#timeInWords()));
    if (fault.fault === 'action')
      this.#run.hostAt(id)?.loseNextAnswer(() => this.#reach(effectGoal('loss', placeInWords('after', 'call'))));
    // A single server has no link that a partition could cut.
    else if (fault.fault !== 'partition' || this.#run.serverCount > 1) this.#reach(effectGoal(fault.fault, this.#timeInWords()));
    // Those who need a killed instance notice that by their connections.
    const isKill = fault.fault === 'kill' && this.#run.isInstance(id);
    if (!isKill && !momentaryFaults.includes(fault.fault)) this.#troubles.set(fault, this.supervisor.beginTrouble());
  }

  ended(fault: Fault): void {
    if (isIncident(fault) && fault.options?.moment === undefined) this.#effects.end(fault);
    this.#troubles.get(fault)?.();
    this.#troubles.delete(fault);
  }

  healed(): boolean {
    this.#armed = [];
    this.supervisor.healed();
    this.#effects.heal();
    if (!this.#run.settings.awaitsRecovery || this.#run.notRecovered() === null) return false;
    this.#awaitRecovery(this.#controls.nowUs + RECOVERY_MS * 1000);
    return true;
  }

  #awaitRecovery(deadlineUs: number): void {
    const outage = this.#run.notRecovered();
    if (outage === null) return this.#controls.stop();
    if (this.#controls.nowUs >= deadlineUs) throw staysDown(outage);
    this.#controls.after(POLL_US, () => this.#awaitRecovery(deadlineUs));
  }

  #passes(id: NodeId, passage: Passage): void {
    if (passage.moment === 'after' && passage.request.kind === 'connect') this.#effects.connected(id, passage.route);
    if (this.#run.isPreparing) return;
    if (passage.moment === 'before') this.#noteRequest(id, passage);
    const armed = this.#armed.find((one) => this.#matches(one, id, passage) && one.skip-- <= 0);
    if (armed === undefined) return;
    if (--armed.times === 0) this.#armed = this.#armed.filter((other) => other !== armed);
    this.inject(armed.incident, id, passage);
  }

  /** No fault can hit the requests that serve `check` and the probe. These come from the first client. */
  #noteRequest(id: NodeId, { route, request }: Passage): void {
    if (this.#isFirstStart || currentFlow()?.client === this.#run.serverCount + 1) return;
    this.#reach(sentGoal(placeKey(this.#run.serviceOf(id), this.#run.peerOf(route), request)));
  }

  #matches({ incident, service }: Armed, id: NodeId, { route, moment, request, answerBytes }: Passage): boolean {
    const aim = incident.options ?? {};
    return (
      aim.moment === moment &&
      effectOf(incident).aim?.spares?.(request) !== true &&
      service === this.#run.serviceOf(id) &&
      (aim.request ?? request.kind) === request.kind &&
      (aim.statement ?? request.statement) === request.statement &&
      (aim.peer === undefined || aim.peer === this.#run.peerOf(route)) &&
      answerBytes >= (aim.answerBytes ?? 0)
    );
  }

  #carryOut(incident: Incident, target: Target, passage: Passage | null): void {
    const when = passage === null ? this.#timeInWords() : placeInWords(passage.moment, passage.request.kind);
    const hit = this.#effects.carryOut(incident, target);
    if (hit === null) return;
    this.supervisor.hasHadFault = true;
    this.deadlocks?.noteDisturbance();
    const { kind, isPartOfStart, countsAs } = effectOf(incident);
    this.#reach(effectGoal(kind, countsAs?.(incident) ?? when));
    if (isPartOfStart !== true && this.#isFirstStart) this.#reach(effectGoal('first-start', when));
    if (passage === null) return this.#controls.report(target.id, hit.text, hit.node);
    const { route, moment, request } = passage;
    if (countsAs === undefined) this.#reach(placeGoal(placeKey(this.#run.serviceOf(target.id), this.#run.peerOf(route), request)));
    const subject = request.statement || (request.kind === 'login' ? 'a login' : 'a request to connect');
    const place = {
      before: `before ${subject} arrives`,
      after: `after ${subject} was carried out`,
      answered: `after the answer to ${subject}`,
    };
    this.#controls.report(target.id, `${hit.text}, ${place[moment]}`, hit.node);
  }

  get #isFirstStart(): boolean {
    return !this.supervisor.haveAllBeenUp;
  }

  #timeInWords(): string {
    if (this.#isFirstStart) return 'at the start';
    const isWaiting = [...this.#running.values()].some(({ middlebox }) => middlebox?.routes.some(({ isAwaited }) => isAwaited));
    return isWaiting ? 'during a request' : 'while idle';
  }
}
