/** Breaks the steps of a setup down into processes, and says what each step has done. */
import { existsSync, readFileSync, realpathSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { parseEnv } from 'node:util';
import {
  type CheckedService,
  type CheckedStep,
  type CommandStep,
  type DatabaseAddresses,
  databaseAddressesOf,
  type Instance,
  nodeOptionsOf,
  PLAIN_START,
  preloadedFilesOf,
  type Setup,
  sqlTargetOf,
  startFolderOf,
  withEnvFiles,
} from '../../../definition/index.ts';
import { load } from '../../runtime/modules/load.ts';
import type { Life } from '../../runtime/process/life.ts';
import { CONTAINER_VARIABLES, environmentOf } from '../environment.ts';
import { instancesOf, prepareEnvironment } from '../start-command.ts';
import { packageAt } from './package-managers.ts';
import { runScript, runWords } from './shell.ts';
import { creationWorkOf, runSqlWork, type SqlWork, sqlWorkOf } from './sql-work.ts';
import type { Traffic } from './traffic.ts';
import type { Failure, SetupProcess, Shell, Work } from './work.ts';

/** A script that does not await its work has ended when it has sent nothing for this long, and waits for no answer. */
const QUIET_US = 5_000_000;

export class Steps {
  /** One for each step that has ended. */
  readonly lines: string[] = [];
  /** The index of the step that runs. */
  current = 0;
  readonly #program: CheckedService;
  readonly #setup: Setup<DatabaseAddresses>;
  readonly #traffic: Traffic;
  readonly #instance: Instance;
  readonly #env: Shell['env'];
  readonly #done = new Set<string>();
  readonly #rollout: Shell['rollout'];

  /** `rollout` is given for the migrations of a rollout. */
  constructor(program: CheckedService, setup: Setup<DatabaseAddresses>, traffic: Traffic, rollout?: Shell['rollout']) {
    this.#rollout = rollout;
    this.#program = program;
    this.#setup = setup;
    this.#traffic = traffic;
    this.#instance = instancesOf(program, 1)[0] as Instance;
    this.#env = { ...CONTAINER_VARIABLES, ...environmentOf(program, 1, program.nodes) };
  }

  /** Throws a CommandError, or LC_ENVIRONMENT. */
  *run(): Work {
    const { steps } = this.#setup;
    // They are created in the process of the first step where that is possible, as saved runs depend on it.
    let creations = this.#rollout === undefined ? creationWorkOf(this.#program) : [];
    if (steps[0] === undefined || (steps[0].kind === 'command' && creations.length > 0)) {
      const failure = yield this.#createTask(null, creations);
      if (failure !== null) return failure;
    }
    for (const [index, step] of steps.entries()) {
      this.current = index;
      const notes = new Set(step.kind === 'sql' ? step.notes : []);
      const { connections } = this.#traffic;
      const failure = step.kind === 'command' ? yield* this.#runCommand(step, notes) : yield this.#createTask(step, creations);
      if (failure !== null) return failure;
      if (this.#traffic.connections === connections && this.#program.databases.length > 0) notes.add('connected to no database');
      this.lines.push(`${step.label}: ${notes.size === 0 ? 'ran' : [...notes].join('; ')}`);
      creations = [];
    }
    return null;
  }

  /** The failure of a setup whose steps have all ended, and have left nothing behind. */
  withoutEffect(): Failure {
    const what = this.#program.databases.length === 0 ? 'wrote no SQLite database and nothing into DATA_DIR' : 'connected to no database';
    const nextStep = this.#program.databases.length === 0 ? 'name its server in `databases`' : undefined;
    return { reason: `it ${what}; it has to run the migrations itself, which a file of settings does not do`, log: [], nextStep };
  }

  #createTask(step: Exclude<CheckedStep<DatabaseAddresses>, CommandStep> | null, creations: readonly SqlWork[]): SetupProcess {
    const program = this.#program;
    const own = step?.kind === 'sql' ? sqlWorkOf(sqlTargetOf(program.databases), program, step.files) : [];
    const main = step?.kind === 'module' ? realpathSync(step.url) : null;
    const start = async (life: Life): Promise<void> => {
      life.main = main;
      prepareEnvironment(life, this.#instance);
      for (const work of [...creations, ...own]) await runSqlWork(work);
      if (step?.kind === 'function') await step.run(databaseAddressesOf(program));
      else if (step?.kind === 'module') {
        await load(step.url.href);
        await this.#traffic.quiet(life, QUIET_US);
        if (process.exitCode) throw new Error(`it set the exit code ${process.exitCode}`);
      }
    };
    return { env: this.#env, endsBy: 'promise', start };
  }

  *#runCommand(step: CommandStep, notes: Set<string>): Work {
    const { entry, command = PLAIN_START } = this.#instance;
    const folder = startFolderOf(entry, command) ?? packageAt(dirname(realpathSync(entry))).folder;
    const envFiles = nodeOptionsOf(command).flatMap(({ name, value }) => {
      const path = resolve(folder, value ?? '');
      return name === '--env-file' || (name === '--env-file-if-exists' && existsSync(path)) ? [parseEnv(readFileSync(path, 'utf8'))] : [];
    });
    const env = { ...withEnvFiles(preloadedFilesOf(command), Object.assign({}, ...envFiles, this.#env)), ...step.env };
    return yield* runScript(step.command, {
      program: this.#program,
      cwd: step.cwd ?? folder,
      env,
      fixed: new Set(Object.keys(env)),
      aliases: new Map(command.envFile === undefined ? [] : [[resolve(folder, '.env'), command.envFile]]),
      depth: 0,
      done: this.#done,
      rollout: this.#rollout,
      note: (text) => void notes.add(text),
      runScript,
      runWords,
    });
  }
}
