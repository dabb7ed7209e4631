/** A program with its own operations and `check` as a subject of the simulator. */
import type { NodeId, Value } from '../../../../base/core/index.ts';
import type { PlannedOperation, Subject } from '../../../../simulator/index.ts';
import type { Fault } from '../../../../verdicts/scenario/index.ts';
import { type CheckedOperations, needsPreparation } from '../../../definition/index.ts';
import { Kernel } from '../../runtime/network/kernel.ts';
import { stopRun } from '../../runtime/process/life.ts';
import type { ExperimentSource } from '../experiments/session.ts';
import { experimentSubject, withExperiments } from '../experiments/subject.ts';
import { NodeOfProgram } from '../node-of-program.ts';
import { redeliveredGoal } from '../redelivery/planned-redelivery.ts';
import { type DeployedSubject, deployed, faultTargetsOf } from '../subject.ts';
import { acknowledgedGoal, Clients, usedGoal } from './clients.ts';

/** A year. The clients end a run themselves, because only `check` knows how long it waits. */
const AFTER_HEAL_US = 31_536_000_000_000;

export interface Subjects extends DeployedSubject {
  /** The same without the clients. */
  readonly services: Subject;
  /** The same for the experiments of the serial comparison. */
  experiments(source: ExperimentSource): Subject;
}

export function operationsSubjects(program: CheckedOperations): Subjects {
  const { subject: services, currentRun } = deployed(program);
  // Seeds begin at the end of a recording, where many of its requests are rightly refused.
  const operations = Object.keys(program.operations).filter((name) => !Object.hasOwn(program.recording?.program?.functions ?? {}, name));
  let clients: Clients;
  /** The client that runs `check`, from the heal on. */
  let checker: NodeId | null = null;
  let faults: readonly Fault[] = [];
  let stop = (): void => undefined;
  const subject: Subject = {
    ...services,
    goals: [
      ...operations.map(acknowledgedGoal),
      ...program.atLeastOnce.map(redeliveredGoal),
      ...[...program.databases, ...faultTargetsOf(program, 0).hosts].map(usedGoal),
    ],
    tellsWholeStory: true,
    operation: (planned) => planned as unknown as Value,
    invariants(reach, world, settings) {
      services.invariants?.(reach, world, settings);
      checker = null;
      clients = new Clients(program, currentRun(), reach);
      return clients;
    },
    isReady: (world) => world.plan.clients === 0 || clients.isPrepared,
    healed(world) {
      stop = () => {
        world.stopped = true;
      };
      const { nodes, clients: count } = world.plan;
      checker = nodes + 1;
      faults = world.plan.faults;
      if (count > 0) world.invoke(checker, { id: 0, session: 0, op: null, mode: 'admin' });
      return count === 0 ? 0 : AFTER_HEAL_US;
    },
    client: (id) =>
      new NodeOfProgram({
        id,
        name: 'a client of the test',
        env: {},
        ...currentRun().network,
        ...currentRun().listeners,
        kernel: new Kernel(),
        attach: (wiring) => clients.redeliveries.attach(wiring),
        listener: {
          printed: () => undefined,
          failed(error) {
            if (clients.preparation.uncaught(error)) return;
            if (id === checker) clients.uncaughtInCheck(error);
            else clients.uncaughtInOperation(error);
          },
        },
        start(life) {
          if (needsPreparation(program) && id === currentRun().serverCount + 1) clients.prepare(life).catch(stopRun);
        },
        ask(life, { op }, answer) {
          if (op === null) clients.check(life, faults).then(stop, stopRun);
          else clients.perform(life, id, op as unknown as PlannedOperation).then(answer, stopRun);
        },
      }),
  };
  const deployment = { subject: services, currentRun };
  const experiments = (source: ExperimentSource): Subject => experimentSubject(program, deployment, source);
  return { subject: withExperiments(subject, program, deployment), services, currentRun, experiments };
}
