/** The databases of one program, each with its engine. */
import type { Settings, Subject } from '../simulation/index.ts';
import { chooseEngine, type DatabaseName, needEngines } from './databases.ts';
import type { CheckedService } from './definition.ts';
import type { Engine } from './engine.ts';
import type { Life } from './life.ts';

export interface Backends {
  readonly ofSubject: Pick<Subject, 'backends' | 'engines' | 'notTested'>;
  /** Part of each plan, so that a saved run gets the same engines. */
  readonly settings: Settings;
  /** What the process of a database does first. `again`: it ran before in this run. */
  start(name: DatabaseName, life: Life, again: boolean): void;
}

const labelsOf = (engines: readonly (readonly [DatabaseName, Engine])[]): { readonly [name: string]: string } =>
  Object.fromEntries(engines.map(([name, { label }]) => [name, label]));

/** Throws LC_USAGE or LC_ENVIRONMENT. */
export function backendsOf(program: CheckedService): Backends {
  const engines = new Map(program.databases.map((name) => [name, chooseEngine(name, program.engine)]));
  needEngines(engines.values());
  return {
    ofSubject: {
      backends: program.databases,
      notTested: [...engines.values()].flatMap(({ notTested }) => notTested ?? []),
      ...(engines.size === 0 ? {} : { engines: labelsOf([...engines]) }),
    },
    settings: labelsOf([...engines].filter(([, { isReal }]) => isReal)),
    start: (name, life, again) => engines.get(name)?.start(life, again),
  };
}
