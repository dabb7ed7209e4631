/** Repeats a replay file in this process and records it. The file only ever selects a built-in protocol, never a module. */

import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { LightconeError } from '../../base/core/index.ts';
import { readReplayFile, withExplanation } from '../../clusters/suites/index.ts';
import {
  isProtocol,
  type ProtocolDefinition,
  type ReplayFile,
  type Subject,
  type TracedRun,
  tracedRunOf,
  traceRun,
} from '../../simulator/index.ts';
import { show } from '../../verdicts/scenario/index.ts';
import { usageError } from '../shell/arguments.ts';
import { counted } from '../shell/report.ts';
import { defaultExportOf } from '../shell/user-module.ts';
import { protocolNamed, protocolNames } from '../simulate/protocols.ts';
import type { OpenedRun } from './saved-run.ts';

/** Every step is kept in memory. */
const MOST_STEPS = 200_000;

const trace = (subject: Subject, { plan }: ReplayFile): TracedRun => traceRun(subject, plan, { maxSteps: MOST_STEPS });

function checkName(path: string, saved: ReplayFile, name: string): void {
  if (saved.subject !== name)
    throw usageError(`${path} is a run of ${show(saved.subject)}, not of ${name}: give its own file to --module`, { path });
}

/** The file does not say whether it was found with --black-box. Its hash does. */
async function traceProtocol(protocol: ProtocolDefinition, saved: ReplayFile): Promise<TracedRun> {
  await protocol.load?.();
  const run = trace(protocol.subject(saved.mutant), saved);
  if (run.result.hash === saved.hash && run.result.violation?.invariant === saved.violation?.invariant) return run;
  const blackBox = trace(protocol.subject(saved.mutant, true), saved);
  return blackBox.result.hash === saved.hash ? blackBox : run;
}

async function traceSaved(
  path: string,
  saved: ReplayFile,
  module: string | undefined,
): Promise<TracedRun & Pick<OpenedRun, 'explanation'>> {
  if (module === undefined) {
    if (protocolNames.includes(saved.subject)) return traceProtocol(protocolNamed(saved.subject), saved);
    throw usageError(`${path} is a run of ${show(saved.subject)}, which is not built in: name its file with --module FILE`, { path });
  }
  const exported = await defaultExportOf(module);
  if (isProtocol(exported)) {
    checkName(path, saved, exported.name);
    return traceProtocol(exported, saved);
  }
  const { isProgram } = await import('../../services/definition/index.ts');
  const { checkSavedServers, enginesOfPlan, explainRun, inTurn, releaseOfSavedRun, searchedProgram } = await import(
    '../../services/simulated-runner/index.ts'
  );
  if (!isProgram(exported))
    throw usageError(`${module} needs \`export default defineProtocol({ ... })\` or \`export default defineProgram({ ... })\``);
  const { subject } = searchedProgram(
    { ...(exported as object), engine: enginesOfPlan(saved.plan) },
    module,
    pathToFileURL(resolve(module)),
    releaseOfSavedRun(path, saved.plan),
  );
  checkName(path, saved, subject.name);
  checkSavedServers(path, saved.plan, subject);
  const { records, result, explanation } = await inTurn(() => explainRun(subject, saved, { maxSteps: MOST_STEPS }));
  return { ...tracedRunOf(records, result), ...(explanation && { explanation }) };
}

export async function repeatReplay(path: string, module: string | undefined): Promise<OpenedRun> {
  const saved = await readReplayFile(path);
  if (saved === null) throw new LightconeError('LC_FILE', `${path} is damaged or was cut short: save the run again with --save`, { path });
  const { result, ...traced } = await traceSaved(path, saved, module);
  const run = { ...traced, checks: traced.checks.map((outcome) => withExplanation(outcome, traced.view)) };
  if (result.steps >= MOST_STEPS)
    return {
      ...run,
      verdict: result.violation === null ? 'unknown' : 'violation',
      notes: [`The run was cut short after ${counted(MOST_STEPS, 'step')}.`],
    };
  const notes = result.hash === saved.hash ? [] : ['This run differs from the saved one: the code or the file has changed since.'];
  return { ...run, verdict: result.verdict, notes };
}
