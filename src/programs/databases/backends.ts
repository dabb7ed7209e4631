/** The databases of one program, each with its engine. */
import type { LightconeError } from '../../core/index.ts';
import type { Settings, Subject } from '../../simulation/index.ts';
import type { CheckedService, DatabaseAddresses } from '../definition/definition.ts';
import type { Setup } from '../definition/setup.ts';
import { type Life, stopRun } from '../process/life.ts';
import { chooseEngine, type DatabaseName, needEngines } from './databases.ts';
import type { Engine, Snapshot } from './engine.ts';

export interface Backends {
  readonly ofSubject: Pick<Subject, 'backends' | 'engines' | 'notTested'>;
  /** Part of each plan, so that a saved run gets the same engines. */
  readonly settings: Settings;
  /** What the process of a database does first. `again`: it ran before in this run. */
  start(name: DatabaseName, life: Life, again: boolean): void;
}

export interface PendingSetup {
  readonly program: CheckedService;
  readonly setup: Setup<DatabaseAddresses>;
  readonly engines: ReadonlyMap<DatabaseName, Engine>;
  result: ReadonlyMap<DatabaseName, Snapshot> | LightconeError | null;
}

/** By the setup itself, because a program may get a new subject for each seed. */
const setups = new WeakMap<Setup<DatabaseAddresses>, PendingSetup>();
const pendingSetups: PendingSetup[] = [];

/** Those that have to run before the next simulation. */
export const takePendingSetups = (): readonly PendingSetup[] => pendingSetups.splice(0);

function scheduleSetup(program: CheckedService, engines: ReadonlyMap<DatabaseName, Engine>): PendingSetup | undefined {
  const { checkedSetup: setup } = program;
  if (setup === undefined) return undefined;
  if (!setups.has(setup)) {
    const pending = { program, setup, engines, result: null };
    setups.set(setup, pending);
    pendingSetups.push(pending);
  }
  return setups.get(setup);
}

const labelsOf = (engines: readonly (readonly [DatabaseName, Engine])[]): { readonly [name: string]: string } =>
  Object.fromEntries(engines.map(([name, { label }]) => [name, label]));

/** Throws LC_USAGE or LC_ENVIRONMENT. */
export function backendsOf(program: CheckedService): Backends {
  const engines = new Map(program.databases.map((name) => [name, chooseEngine(name, program.engine)]));
  needEngines(engines.values());
  const setup = scheduleSetup(program, engines);
  return {
    ofSubject: {
      backends: program.databases,
      notTested: [...engines.values()].flatMap(({ notTested }) => notTested ?? []),
      ...(engines.size === 0 ? {} : { engines: labelsOf([...engines]) }),
    },
    settings: labelsOf([...engines].filter(([, { isReal }]) => isReal)),
    start(name, life, again) {
      const result = setup?.result;
      if (result instanceof Error) stopRun(result);
      else engines.get(name)?.start(life, again, result?.get(name));
    },
  };
}
