/** Finds a definition that starts a backend, and asks only for its first page. */
import { existsSync } from 'node:fs';
import type { Backend } from '../backends/backend.ts';
import type { Project } from '../project.ts';
import { type BackendDraft, backendFieldsOf, firstBackendDraft } from './backend-draft.ts';
import { type AttemptListener, findBackendStart } from './backend-repairs.ts';
import { type Fields, startFieldsOf, workerFieldsOf } from './draft.ts';
import { type Exploration, failureOf, hasTablesIn, NO_LISTENER } from './exploration.ts';
import { isImprovement } from './find-start.ts';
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
    facts: trial.facts,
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
  const { envChoice, port, workers } = draft;
  const { nodes } = Object(backendFieldsOf(draft).services).web;
  if (service === null || !existsSync(service.entry) || service.entry.includes('.next/') || (workers.length > 0 && worker === null))
    return null;
  const web = { ...startFieldsOf(service, envChoice), ...(port !== undefined && { port }), ...(nodes && { nodes }) };
  const ofWorker = { port: null, nodes: draft.singleWorkers.length > 0 ? 1 : 2 };
  const others = worker === null || workers.length === 0 ? {} : { worker: { ...workerFieldsOf(worker, envChoice), ...ofWorker } };
  return { ...backendFieldsOf(draft), services: { web, ...others } };
}

/** `project` is given for a Node.js service whose command the user has not named. */
export async function findRecordableStart(
  backend: Backend,
  project: Project | null,
  runner: TrialRunner,
  listener?: AttemptListener,
): Promise<FoundStart> {
  const tryDraft = (each: BackendDraft): Promise<Exploration> => tryStart(backendFieldsOf(each), runner);
  const { draft, exploration } = await findBackendStart(firstBackendDraft(backend), backend, tryDraft, listener);
  const found = { draft, fields: backendFieldsOf(draft), exploration };
  const fields = project && withEntries(draft, project);
  if (fields === null || exploration.failure?.step !== undefined) return found;
  const command = `node ${project?.service?.entry}`;
  if (command === draft.start.command && draft.workers.length === 0 && exploration.failure === null) return { ...found, fields };
  listener?.onAttempt({ ...draft, start: { command, source: 'package.json, in the form that `simulate` can run too', port: undefined } });
  const other = await tryStart(fields, runner);
  listener?.onResult(other);
  return other.failure === null && !isImprovement(other, exploration) ? { draft, fields, exploration: other } : found;
}
