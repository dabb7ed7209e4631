/** The definition of a backend on real processes while `init program` works on it. */

import type { Variables } from '../../definition/index.ts';
import type { Backend, BackendStart } from '../backends/backend.ts';
import { kindNamedIn, usualPortOf } from '../database-kinds.ts';
import { mayBeScheduler } from '../schedulers.ts';
import type { EnvChoice } from '../settings/env-choices.ts';
import { mainDatabaseOf, type Settings } from '../settings/settings.ts';
import {
  type BaseDraft,
  chooseSettings,
  commonFieldsOf,
  envFileFieldsOf,
  type Fields,
  folderUrl,
  initScriptsOf,
  isInitScript,
} from './draft.ts';

export interface BackendDraft extends BaseDraft {
  /** Where the commands run. */
  readonly folder: string;
  readonly start: BackendStart;
  readonly workers: readonly string[];
  /** Those that get one instance: schedulers, and workers that do not start twice. */
  readonly singleWorkers: readonly string[];
}

/** Drivers choose by the scheme, as in `postgresql+asyncpg:`, so Lightcone's own URL would not do. No part of the login is kept. */
function urlVariablesOf({ urlSchemes }: Backend, { fileVariables, compose, databases, databaseName = 'app' }: Settings): Variables {
  const main = mainDatabaseOf(databases);
  if (main === undefined) return {};
  const own = fileVariables.DATABASE_URL ?? compose?.variables.DATABASE_URL ?? '';
  if (main === 'mysql' && own.includes('@tcp(')) return { DATABASE_URL: `app:password@tcp(localhost:3306)/${databaseName}?parseTime=true` };
  const written = /^(?:jdbc:)?(?:postg\w+|mysql\w*|mariadb)(?:\+\w+)?(?=:\/\/)/.exec(own)?.[0] ?? '';
  const scheme = kindNamedIn(written) === main && !/^(postgres(ql)?|mysql)$/.test(written) ? written : urlSchemes[main];
  if (scheme === undefined) return {};
  const login = scheme.startsWith('jdbc:') ? '' : 'app:password@';
  return { DATABASE_URL: `${scheme}://${login}localhost:${usualPortOf(main)}/${databaseName}` };
}

export function withStart(draft: Omit<BackendDraft, 'start'>, start: BackendStart): BackendDraft {
  const { port: _, ...rest } = draft;
  return { ...rest, start, ...(start.port !== undefined && { port: start.port }) };
}

/** Throws LC_FILE if the env file cannot be read. */
export function firstBackendDraft(backend: Backend, given?: EnvChoice): BackendDraft {
  const { folder, starts, workers, schema, seeds } = backend;
  const settings = chooseSettings(backend, backend.source, given);
  const { initScripts, notes } = initScriptsOf(settings);
  const draft = {
    ...settings,
    env: { ...settings.env, ...urlVariablesOf(backend, settings), ...backend.env },
    folder,
    workers,
    singleWorkers: workers.filter(mayBeScheduler),
    nodes: 2,
    initScripts,
    schema: schema === null || isInitScript(schema, initScripts) ? null : schema,
    seed: seeds[0] ?? null,
    hosts: [],
    notes: [...backend.notes, ...notes],
  };
  return withStart(draft, starts[0] as BackendStart);
}

export const workerNameOf = (index: number): string => (index === 0 ? 'worker' : `worker${index + 1}`);

/** The definition, without `hosts` and the operations. The trial runs these fields, and the same fields are written. */
export function backendFieldsOf(draft: BackendDraft): Fields {
  const { folder, start, workers, singleWorkers, envChoice, port, nodes } = draft;
  const serviceOf = (command: string): Fields => ({
    command,
    cwd: folderUrl(folder),
    ...envFileFieldsOf(envChoice),
  });
  const workerOf = (command: string): Fields => ({ ...serviceOf(command), port: null, nodes: singleWorkers.includes(command) ? 1 : 2 });
  return {
    services: {
      web: { ...serviceOf(start.command), ...(port !== undefined && { port }), nodes },
      ...Object.fromEntries(workers.map((command, index) => [workerNameOf(index), workerOf(command)])),
    },
    ...commonFieldsOf(draft, folder),
  };
}
