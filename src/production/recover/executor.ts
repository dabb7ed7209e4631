/**
 * Runs the steps of the journal's plan that are not done, or undoes those that are. Each step is journalled before it runs. Before it,
 * the situation is read again, and before one that discards data the saved files and the copies are verified.
 */
import { LightconeError } from '../../base/core/index.ts';
import { findingOf } from '../watch/index.ts';
import type { RecoveryPlan } from './plan.ts';
import type { RecoveryFolder } from './recovery-folder.ts';
import { refusal } from './situation.ts';
import { type RecoverableCluster, Redo, ServerError, type Step } from './step.ts';
import { JournalledContext, type Surroundings } from './step-context.ts';

/** Whatever keeps outdating a step will not stop by itself. */
const MOST_REDOS = 2;

/** The system's steps, and the verdict of `watch` as the last one. */
export function stepsOf(cluster: RecoverableCluster, plan: RecoveryPlan): readonly Step[] {
  const { words, needsMajority } = cluster.system;
  const verify: Step = {
    id: 'verify',
    title: 'Wait until `watch` finds the cluster healthy',
    undo: 'unneeded',
    run: (context) =>
      context.until('the cluster is healthy', async () => {
        const { state, sentence } = findingOf(await cluster.look(), words, needsMajority);
        // What is merely degraded, such as a failed background save, is not a matter of this recovery.
        if (state !== 'one-truth' && state !== 'degraded') return sentence;
        context.say(sentence);
        return true;
      }),
  };
  return [...cluster.steps(plan), verify];
}

export const undoOf = ({ undo }: Step): string => (typeof undo === 'string' ? undo : undo.title);

async function checkSituation(cluster: RecoverableCluster, { journal }: RecoveryFolder): Promise<void> {
  const saved = journal.since('plan').flatMap((record) => (record.type === 'saved' ? [record.saved.node] : []));
  const isIrreversible = journal.since('plan').some((record) => record.type === 'begin' && record.undo === 'irreversible');
  const change = cluster.changeSince(journal.plan as RecoveryPlan, await cluster.look(), saved, isIrreversible);
  const flags = isIrreversible ? '--replan' : '--replan or --undo';
  if (change !== null) throw refusal(`the situation has changed since the plan: ${change}; correct that, or use ${flags}`);
}

async function runStep(cluster: RecoverableCluster, step: Step, folder: RecoveryFolder, surroundings: Surroundings): Promise<void> {
  const { journal, files } = folder;
  const context = new JournalledContext(folder, surroundings, step.id);
  context.checkInterruption();
  // Once the data are gone, a file that a person has moved away is no reason to leave the cluster broken.
  const hasBegun = journal.since('saved').some((record) => record.type === 'begin' && record.step === step.id);
  if (step.discards === true && !hasBegun) await context.verifySaved();
  journal.append({ type: 'begin', step: step.id, title: step.title, undo: undoOf(step) });
  await step.run(context);
  const digestsOf = async (paths: readonly string[]): Promise<{ readonly [path: string]: string }> => {
    await checkSituation(cluster, folder);
    return await files.digests(paths, (path) => context.progress(`computing the checksum of ${path}`));
  };
  for (const saved of context.saved)
    journal.append({ type: 'saved', step: step.id, saved, digests: await digestsOf(saved.files.map(({ path }) => path)) });
  for (const copy of context.copies) journal.append({ type: 'copied', step: step.id, copy, digests: await digestsOf(copy.files) });
  journal.append({ type: 'done', step: step.id });
}

function recordFailure({ journal }: RecoveryFolder, step: Step, error: unknown): void {
  try {
    journal.append({ type: 'failed', step: step.id, text: error instanceof LightconeError ? error.message : 'an unexpected error' });
  } catch {
    // The disk may be the cause. The step has not ended, so it runs again either way.
  }
}

/** Returns when the cluster is healthy. Throws a LightconeError, after which the same call resumes. */
export async function applyPlan(cluster: RecoverableCluster, folder: RecoveryFolder, surroundings: Surroundings): Promise<void> {
  const { journal } = folder;
  const plan = journal.plan as RecoveryPlan;
  const steps = stepsOf(cluster, plan);
  for (let redos = 0; ; ) {
    const index = steps.findIndex(({ id }) => journal.steps.get(id) !== 'done');
    const step = steps[index];
    if (step === undefined) return;
    await checkSituation(cluster, folder);
    surroundings.print(`${index + 1}/${steps.length} ${step.title}`);
    try {
      await runStep(cluster, step, folder, surroundings);
    } catch (error) {
      if (!(error instanceof Redo)) {
        recordFailure(folder, step, error);
        throw error instanceof ServerError
          ? new LightconeError(error.code, `${error.message}; correct that, and run the same command again`)
          : error;
      }
      const from = steps.findIndex(({ id }) => id === error.step);
      for (const { id } of steps.slice(from, index + 1).reverse()) journal.append({ type: 'outdated', step: id, text: error.message });
      if (++redos > MOST_REDOS) throw refusal(`${error.message}, again and again: stop the cause, and run the same command again`);
      surroundings.print(`   ${error.message}: back to step ${from + 1}.`);
    }
  }
}

/**
 * Undoes the steps in reverse order. Returns whether the automation is still paused.
 * Throws LC_RECOVERY if an irreversible step has begun.
 */
export async function undoPlan(
  cluster: RecoverableCluster,
  folder: RecoveryFolder,
  surroundings: Surroundings,
  resumesAutomation = false,
): Promise<boolean> {
  const { journal } = folder;
  const begun = stepsOf(cluster, journal.plan as RecoveryPlan).filter(({ id }) => journal.steps.has(id));
  const final = begun.find(({ undo }) => undo === 'irreversible');
  if (final !== undefined) throw refusal(`the step "${final.id}" has begun and is irreversible: finish the recovery with --apply`);
  const isPause = ({ undo }: Step): boolean => typeof undo !== 'string' && undo.resumesAutomation === true;
  const chosen = begun.filter((step) => resumesAutomation || !isPause(step));
  journal.append({ type: 'withdrawn' });
  for (const { id, undo } of chosen.toReversed()) {
    journal.append({ type: 'undoing', step: id });
    if (typeof undo !== 'string') {
      surroundings.print(`Undo: ${undo.title}`);
      await undo.run(new JournalledContext(folder, surroundings, id));
    }
    journal.append({ type: 'undone', step: id });
  }
  const isPaused = chosen.length < begun.length;
  if (!isPaused) journal.append({ type: 'abandoned' });
  return isPaused;
}
