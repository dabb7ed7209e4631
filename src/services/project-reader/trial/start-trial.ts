/** Finds a definition that starts a backend, without sending it any request. */
import { existsSync } from 'node:fs';
import type { Backend } from '../backends/backend.ts';
import type { Project } from '../project.ts';
import { type BackendDraft, backendFieldsOf, firstBackendDraft } from './backend-draft.ts';
import { findBackendStart } from './backend-repairs.ts';
import { type Fields, startFieldsOf, workerFieldsOf } from './draft.ts';
import { type Exploration, failureOf, hasTablesIn, NO_LISTENER } from './exploration.ts';
import type { TrialRunner } from './runners.ts';

export interface FoundStart {
  readonly draft: BackendDraft;
  readonly fields: Fields;
  readonly exploration: Exploration;
}

async function tryStart(fields: Fields, runner: TrialRunner): Promise<Exploration> {
  const servers = (['postgres', 'mysql'] as const).filter((kind) => [fields.databases].flat().includes(kind));
  const work: Parameters<TrialRunner['tryWork']>[1] = async (context) => {
    const found = servers.map((server) => hasTablesIn({ ...context, sql: (text) => context.sql(text, [], { server }) }));
    return servers.length === 0 || (await Promise.all(found)).includes(true);
  };
  const trial = await runner.tryWork(fields, work, NO_LISTENER);
  return {
    failure: 'error' in trial ? failureOf(trial.error) : null,
    hasTables: !('value' in trial) || trial.value === true,
    origins: trial.origins,
    postgresName: trial.postgresName,
    setupLines: [],
    source: null,
    workflow: null,
    refused: [],
    crashes: new Map(),
    interruption: null,
    workingRoute: null,
  };
}

/** The same definition with `entry` in the place of `command`, which the simulator can run too. Null if there is no such module. */
function withEntries(draft: BackendDraft, { service, worker }: Project): Fields | null {
  const { envChoice, port, nodes, workers } = draft;
  if (service === null || !existsSync(service.entry) || service.entry.includes('.next/') || (workers.length > 0 && worker === null))
    return null;
  const web = { ...startFieldsOf(service, envChoice), ...(port !== undefined && { port }), nodes };
  const ofWorker = { port: null, nodes: draft.singleWorkers.length > 0 ? 1 : 2 };
  const others = worker === null || workers.length === 0 ? {} : { worker: { ...workerFieldsOf(worker, envChoice), ...ofWorker } };
  return { ...backendFieldsOf(draft), services: { web, ...others } };
}

/** A service may look for its tables in the catalog, under the name that only its own settings have. */
const withDatabaseName = (fields: Fields, { postgresName }: Exploration): Fields =>
  postgresName === undefined ? fields : { ...fields, servers: { postgres: { databases: [postgresName] }, ...Object(fields.servers) } };

/** `project` is given for a Node.js service whose command the user has not named. */
export async function findRecordableStart(backend: Backend, project: Project | null, runner: TrialRunner): Promise<FoundStart> {
  const { draft, exploration } = await findBackendStart(firstBackendDraft(backend), backend, (each) =>
    tryStart(backendFieldsOf(each), runner),
  );
  const fields = project && withEntries(draft, project);
  const other = fields === null || exploration.failure?.step !== undefined ? null : await tryStart(fields, runner);
  const isAsGood = fields !== null && other?.failure === null && (other.hasTables || !exploration.hasTables);
  return isAsGood
    ? { draft, fields: withDatabaseName(fields, other), exploration: other }
    : { draft, fields: withDatabaseName(backendFieldsOf(draft), exploration), exploration };
}
