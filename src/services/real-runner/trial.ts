/** The trial run of `init program`: starts a program on real processes, and lets a function use it, or runs each operation once. */

import { setTimeout as sleep } from 'node:timers/promises';
import { rehearseOperations } from '../experiments/index.ts';
import type { RealProgram } from './program.ts';
import type { RealTrial, RunOptions, StartFacts, TrialListener } from './results.ts';
import { findFirstPage } from './run/first-page.ts';
import type { Instance } from './run/instance.ts';
import { complaintIn } from './run/output.ts';
import { findRefusals } from './run/refused-connections.ts';
import { RealRunner } from './run/runner.ts';
import { Session } from './run/session.ts';
import { watchStart } from './run/start-watch.ts';

/** Background work may call a host too. */
const SETTLE_MS = 50;

/** For a service that opens another port before that of HTTP. */
const LATE_PORT_MS = 2000;

type Visit = Pick<StartFacts, 'page' | 'pageError' | 'port'>;

async function visit(session: Session): Promise<Visit> {
  const { deployment, signal } = session;
  const front = deployment.fronts[0] as Instance;
  const { machine, output, options } = front;
  output.take();
  const endpointsOf = (isUsual: boolean) => front.listening().filter(({ port }) => (port === options.port) === isUsual);
  const ask = (isUsual: boolean) => findFirstPage(machine, endpointsOf(isUsual), signal);
  const usual = await ask(true);
  const page = usual ?? (await ask(false)) ?? (await sleep(LATE_PORT_MS).then(() => ask(false)));
  const pageError = complaintIn(output.take()) ?? deployment.crashes[0]?.error;
  // The request may have ended the service.
  await deployment.start();
  return { page, pageError, port: usual === null && front.listening().length > 1 ? page?.endpoint.port : undefined };
}

/** Only with a `watcher` is the first page visited, and has the result any facts. */
async function runTrial<T>(session: Session, finish: () => T | Promise<T>, watcher?: RunOptions): Promise<RealTrial<T>> {
  const { deployment } = session;
  const visited: Visit = { page: null };
  const endWatch = watcher && watchStart(deployment, (line) => watcher.onStartError?.(line));
  if (watcher) session.onStarted = async () => void Object.assign(visited, await visit(session));
  const observed = async (printed = '') => ({
    origins: [...session.outside.unknownOrigins].toSorted(),
    postgresName: deployment.servers.get('postgres')?.wantedName,
    facts: watcher && {
      ...visited,
      connected: [...new Set([...deployment.usedDatabases, ...deployment.databasesOfSetup])],
      sqliteFiles: deployment.sqlite.paths,
      hasServiceConnected: !deployment.isSettingUp && deployment.usedDatabases.size + deployment.sqlite.paths.length > 0,
      refusals: await findRefusals(deployment.instances, visited.pageError ?? printed),
    },
  });
  try {
    await session.open();
    return { value: await finish(), ...(await observed()) };
  } catch (error) {
    return { error, ...(await observed(String(error))) };
  } finally {
    endWatch?.();
    await session.close();
  }
}

/** Runs `work` in the place of `prepare`. */
export function tryProcesses<T>(
  program: RealProgram,
  options: RunOptions,
  work: (context: object) => Promise<T>,
  listener: TrialListener,
): Promise<RealTrial<T>> {
  let value: T;
  const prepare = async (context: object): Promise<void> => {
    value = await work(context);
  };
  const session = new Session({ ...program, prepare }, options);
  session.onAnswer = () => {
    for (const line of session.deployment.instances.flatMap(({ output }) => output.take())) listener.onPrinted(line);
  };
  // Without the fence, a request could reach a real database.
  return runTrial(session, () => value, options.isFenced ? options : undefined);
}

/** The value says why an operation was not acknowledged, by its name. */
export function tryOperationsOnProcesses(program: RealProgram, options: RunOptions): Promise<RealTrial<ReadonlyMap<string, string>>> {
  const [session, startMs] = [new Session(program, options), Date.now()];
  return runTrial(session, async () => {
    await session.watchContents();
    const runner = new RealRunner(session, startMs);
    const errors = new Map<string, string>();
    const rehearsal = { operations: Object.keys(program.operations), instance: runner.frontCount - 1, settleMs: SETTLE_MS };
    await runner.run(rehearseOperations(rehearsal, errors), () => true);
    return errors;
  });
}
