/** Runs the code that a workflow is rendered to, and makes files for the readers. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { createClient } from '../../../experiments/index.ts';
import type { LiveService } from '../workflow/interpreter.ts';
import { renderWorkflow } from '../workflow/render-workflow.ts';
import type { Workflow } from '../workflow/workflow.ts';
import { removeLater } from './leftovers.ts';

interface Definition {
  state?(): object;
  prepare?(context: object): Promise<void>;
  readonly operations: { readonly [name: string]: (context: object) => Promise<Response> };
}

export function loadDefinition(workflow: Workflow, sleep?: LiveService['sleep']): Definition {
  const { helpers, fields } = renderWorkflow(workflow);
  const load = runInThisContext(`(createClient, setTimeout) => {\n${helpers}\nreturn {\n${fields}};\n}`);
  return load(createClient, (callback: () => void, ms: number) => sleep?.(ms).then(callback));
}

/** Runs `prepare`, and returns a function that runs an operation and resolves to its status. */
export async function prepareDefinition(
  workflow: Workflow,
  service: LiveService,
): Promise<(name: string, round?: number) => Promise<number>> {
  const definition = loadDefinition(workflow, service.sleep);
  const context = { ...service, state: definition.state?.() };
  let id = 0;
  await definition.prepare?.(context);
  return async (name, round = 1) => (await definition.operations[name]?.({ ...context, round, id: ++id }))?.status ?? 0;
}

/** Writes texts and JSON into a folder that is removed after the test. Returns the folder. */
export function writeFiles(files: { readonly [name: string]: unknown }): string {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-api-'));
  removeLater(() => rmSync(folder, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), typeof content === 'string' ? content : JSON.stringify(content));
  }
  return folder;
}
