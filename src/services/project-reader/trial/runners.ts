/** The two runners behind the trial of `init program`: the simulator, and real processes. */

import { basename } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import { LightconeError } from '../../../base/core/index.ts';
import { type PrepareContext, stubAnswerOf } from '../../definition/index.ts';
import { type RealProgram, type RealTrial, type RunOptions, tryOperationsOnProcesses, tryProcesses } from '../../real-runner/index.ts';
import { type TrialPreparation, tryOperations, tryProgram } from '../../simulated-runner/index.ts';
import { realProgramOf, type TranslatedProgram } from '../real/real-program.ts';
import { DEFINITION, definitionUrl, type Fields } from './draft.ts';

/** An error of the definition or of the run is part of the result. */
export type TrialResult<T> = RealTrial<T> & {
  /** What the steps of `setup` ran and skipped. */
  readonly setupLines?: readonly string[];
};

export interface TrialRunner {
  /** False: waiting costs nothing. */
  readonly usesRealTime: boolean;
  /** Starts the services, and runs `work` in the place of `prepare`. */
  tryWork<T>(
    fields: Fields,
    work: (context: PrepareContext<unknown>) => Promise<T>,
    listener: Parameters<typeof tryProgram>[3],
  ): Promise<TrialResult<T>>;
  /** Runs each operation once. The value says why an operation was not acknowledged, by its name. */
  tryOperations(fields: Fields): Promise<TrialResult<ReadonlyMap<string, string>>>;
}

/** A recording that lies beside the definition is no part of a trial. */
const withoutRecording = (fields: Fields): Fields => ({ ...fields, recording: false });

const NO_OPERATIONS = { operations: { none: () => undefined } };

/** For the trials of one command. Successive trials of the same services share the setup and the measured start. */
export function createSimulatedRunner(): TrialRunner {
  let latest: { readonly services: Fields; readonly preparation: TrialPreparation } | undefined;
  const preparationOf = ({ state: _state, prepare: _prepare, operations: _operations, ...services }: Fields): TrialPreparation => {
    if (latest === undefined || !isDeepStrictEqual(latest.services, services)) latest = { services, preparation: {} };
    return latest.preparation;
  };
  return {
    usesRealTime: false,
    tryWork: (fields, work, listener) => tryProgram(withoutRecording(fields), definitionUrl(), work, listener, preparationOf(fields)),
    tryOperations: (fields) => tryOperations(withoutRecording(fields), definitionUrl(), preparationOf(fields)),
  };
}

/** The settings of the project that would lead to a real server without the fence. Throws LC_USAGE or LC_FILE. */
export const unreplacedSettingsOf = (fields: Fields): readonly string[] =>
  realProgramOf({ ...withoutRecording(fields), ...NO_OPERATIONS }, DEFINITION, definitionUrl(), { isFenced: false }).unreplaced;

export interface TrialOptions extends RunOptions, Pick<RealProgram, 'watch'> {
  /** Without the fence, a trial waits for this before it runs commands that no earlier trial has run. */
  announce?(commands: readonly string[]): Promise<void>;
}

function commandsOf({ setup, services }: RealProgram): readonly string[] {
  const commands = [...setup, ...services].flatMap((step) => ('command' in step ? step.command : []));
  return commands.map(({ file, args }) => (args[0] === '-c' ? args.slice(1) : [basename(file), ...args]).join(' '));
}

export function createRealRunner(options: TrialOptions, databaseUrls: readonly string[] = []): TrialRunner {
  /** The user has been told of those of the first trial. A repair must add none. */
  let knownRisks: readonly string[] | undefined;
  const announced = new Set<string>();
  async function run<T>(fields: Fields, trial: (program: RealProgram) => Promise<RealTrial<T>>): Promise<TrialResult<T>> {
    let program: TranslatedProgram;
    try {
      program = realProgramOf(withoutRecording(fields), DEFINITION, definitionUrl(), { isFenced: options.isFenced, databaseUrls });
    } catch (error) {
      return { error, origins: [] };
    }
    knownRisks ??= program.unreplaced;
    const risk = program.unreplaced.find((line) => !knownRisks?.includes(line));
    if (risk !== undefined)
      return { error: new LightconeError('LC_USAGE', `without the fence, this trial was not run: ${risk}`), origins: [] };
    const unseen = options.isFenced ? [] : commandsOf(program).filter((command) => !announced.has(command));
    if (unseen.length > 0) await options.announce?.(unseen);
    for (const command of unseen) announced.add(command);
    return trial({ ...program, watch: options.watch, anyHost: ({ url }) => Response.json(stubAnswerOf(new URL(url).origin)) });
  }
  return {
    usesRealTime: true,
    tryWork: (fields, work, listener) =>
      run({ ...fields, ...NO_OPERATIONS }, (program) =>
        tryProcesses(program, options, (context) => work(context as PrepareContext<unknown>), listener),
      ),
    tryOperations: (fields) => run(fields, (program) => tryOperationsOnProcesses(program, options)),
  };
}
