/**
 * `lightcone worker` works for other machines, which publish their runs with `lightcone check SYSTEM --runs N --queue URL`,
 * or their seeds with `lightcone simulate FILE --queue URL`.
 */
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { exitCodes, LightconeError } from '../../base/core/index.ts';
import { doctor, systems } from '../../clusters/adapters/index.ts';
import {
  campaignWork,
  moduleHash,
  ownVersions,
  queueAddress,
  type RunOrder,
  runWorker,
  sameModule,
  scenarioYaml,
  searchWork,
  systemToken,
  type WorkerSystem,
} from '../../clusters/suites/index.ts';
import { hasOwnOperations, isProgram } from '../../services/definition/index.ts';
import { systemOf } from '../check/system-module.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { parseTime } from '../shell/duration.ts';
import { listed } from '../shell/listed.ts';
import { counted, wrapped } from '../shell/report.ts';
import { defaultExportOf, isModule } from '../shell/user-module.ts';
import type { Io, Verb } from '../shell/verb.ts';
import { PROGRAM_VARIABLE, serveProgram } from './program-process.ts';
import { WarmSlot } from './program-slot.ts';
import { type EndedRun, runProcess } from './run-process.ts';

export const workerVerb: Verb = {
  ...listed.worker,
  positionals: [],
  options: [
    {
      name: 'queue',
      kind: 'text',
      value: 'URL',
      summary:
        'address of the NATS server, e.g. nats://host:4222; for a login use nats://user:password@host, or the variables NATS_USER and NATS_PASSWORD, or NATS_CREDS',
    },
    { name: 'parallel', kind: 'integer', value: 'K', min: 1, max: 64, summary: 'number of runs at the same time; default: 1' },
    {
      name: 'allow-module',
      kind: 'text',
      value: 'FILE',
      repeats: true,
      summary: 'allow this worker to run the system or program in FILE; give the same path as `check` or `simulate`',
    },
    { name: 'idle', kind: 'text', value: 'TIME', summary: 'stop after this time without work, e.g. 10m; default: never' },
  ],
  examples: [
    ['worker --queue nats://10.0.0.5:4222', 'runs tests of every system that is installed on this machine'],
    ['worker --queue nats://10.0.0.5:4222 --allow-module ./my-system.ts --parallel 4', 'runs tests of your own system, too'],
    ['worker --queue nats://10.0.0.5:4222 --allow-module ./program.mjs --parallel 4', 'simulates your Node.js service, too'],
  ],
  async run(args, io) {
    const program = io.environment[PROGRAM_VARIABLE];
    return await (program === undefined ? work(args, io) : serveProgram(program));
  },
};

const TICK_MS = 1000;

interface Allowed {
  /** With the name or path by which `check` starts each. */
  readonly systems: ReadonlyMap<WorkerSystem, string>;
  readonly programs: readonly string[];
}

/**
 * The systems that are installed here, and the modules that the user named. The worker runs nothing else. Throws
 * LC_USAGE or LC_FILE.
 */
async function allowedHere(args: Arguments): Promise<Allowed> {
  const here = new Map<WorkerSystem, string>();
  const programs: string[] = [];
  for (const { system: name, missing } of doctor(Object.values(systems)))
    if (missing.length === 0) here.set({ name, token: systemToken(name, false), module: null }, name);
  for (const path of args.texts('allow-module')) {
    if (!isModule(path))
      throw usageError(`--allow-module takes the file of a system such as ./my-system.ts, not ${JSON.stringify(path)}`, { path });
    const exported = await defaultExportOf(path);
    if (isProgram(exported)) programs.push(path);
    // Only a key-value program also runs on real processes.
    if (hasOwnOperations(exported)) continue;
    await systemOf(path);
    here.set({ name: sameModule(path), token: systemToken(path, true), module: moduleHash(resolve(path)) }, path);
  }
  if (here.size + programs.length === 0)
    throw new LightconeError(
      'LC_ENVIRONMENT',
      'no system can be run here: no servers are installed (`lightcone doctor`), and no --allow-module was given',
    );
  return { systems: here, programs };
}

function announce(io: Io, queue: string, { systems: here, programs }: Allowed, slots: number): void {
  const parts = [
    `Waiting for runs from ${queue}`,
    ...(here.size === 0 ? [] : [`systems: ${[...here.keys()].map(({ name }) => name).join(', ')}`]),
    ...(programs.length === 0 ? [] : [`programs: ${programs.map(sameModule).join(', ')}`]),
    `${counted(slots, 'run')} at a time`,
  ];
  io.out(wrapped(parts.join('; '), '', io.width));
}

async function work(args: Arguments, io: Io): Promise<number> {
  const url = args.text('queue');
  if (url === undefined) throw usageError('worker needs a queue: --queue nats://host:4222');
  const address = queueAddress(url, io.environment);
  const allowed = await allowedHere(args);
  const idle = args.text('idle');
  const stopped = (): boolean => io.signal.aborted;
  const slots = args.integer('parallel') ?? 1;
  announce(io, address.shown, allowed, slots);
  const programs = new Map(allowed.programs.map((path) => [path, Array.from({ length: slots }, () => new WarmSlot(path, stopped))]));
  const campaigns = campaignWork({
    systems: [...allowed.systems.keys()],
    version: ownVersions().lightcone as string,
    run: (order, system) => runOrder(order, allowed.systems.get(system) as string, stopped),
  });
  const ticking = setInterval(() => {
    if (stopped()) io.progress('stopping the current runs');
  }, TICK_MS);
  try {
    const settings = {
      address,
      slots,
      worker: `${hostname()}-${process.pid}`,
      stopped,
      nowMs: () => io.nowMs(),
      log: (text: string) => io.out(text),
      ...(idle === undefined ? {} : { idleMs: parseTime('idle', idle) }),
    };
    const done = await runWorker(settings, [campaigns, searchWork(programs)]);
    io.out(`${counted(done, 'run')} done`);
    return stopped() ? exitCodes.interrupted : exitCodes.pass;
  } finally {
    await Promise.all([...programs.values()].flat().map((slot) => slot.close()));
    clearInterval(ticking);
  }
}

async function runOrder(order: RunOrder, system: string, stopped: () => boolean): Promise<EndedRun> {
  const file = join(resolve('.lightcone', 'queue'), `${order.campaign}-${order.name}-${process.pid}.yaml`);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, scenarioYaml(order.scenario));
  try {
    const ended = await runProcess({ system, budget: order.budget, links: null, stopped }, file, order.scenario);
    if ((ended.outcome.verdict === 'pass' || !order.keeps) && ended.directory !== null)
      rmSync(ended.directory, { recursive: true, force: true });
    return ended;
  } finally {
    rmSync(file, { force: true });
  }
}
