/** Runs the steps of `setup`. Commands run in the fence of the first instance, before its service starts. */
import { LightconeError } from '../../../base/core/index.ts';
import type { Launch, RealProgram } from '../program.ts';
import type { Deployment } from './deployment.ts';
import type { Instance } from './instance.ts';
import { describeEnding, describeOutput } from './output.ts';
import { runUserCode } from './user-code.ts';
import { abortable } from './waiting.ts';

export const LONGEST_STEP_MINUTES = 30;

/** Resolves with null, or with what went wrong. */
async function runCommand(deployment: Deployment, step: Launch, signal: AbortSignal): Promise<string | null> {
  const instance = deployment.instances[0] as Instance;
  const { machine, output } = instance;
  await deployment.coverSockets();
  signal.throwIfAborted();
  let isLate = false;
  const giveUp = (): void => {
    isLate = true;
    instance.kill();
  };
  const timer = setTimeout(giveUp, LONGEST_STEP_MINUTES * 60_000);
  const running = machine.run(step.command, deployment.environmentOf(step, instance), output.path);
  const ending = await abortable(running, signal).finally(() => clearTimeout(timer));
  // A helper that it has left running, such as Gradle's daemon, would count as a part of the service.
  await instance.stop();
  const lines = output.take();
  if (ending === 0) return null;
  const what = isLate ? `it has not ended after ${LONGEST_STEP_MINUTES} minutes` : `it has ended with ${describeEnding(ending)}`;
  const mysql = deployment.servers.get('mysql')?.label;
  const standIn = mysql?.startsWith('MariaDB') ? ` ${mysql} stands in for MySQL, and rejects some of its statements.` : '';
  return `${what}; correct that step, or add what it lacks to \`env\` or to an earlier step.${standIn}${describeOutput(lines)}`;
}

/** Rejects with LC_FILE. */
export async function runSetup(
  program: RealProgram,
  deployment: Deployment,
  signal: AbortSignal,
  onStep?: (text: string) => void,
): Promise<void> {
  const context = { route: deployment.routeToDatabase.bind(deployment), filesRoot: deployment.files.root, refusesProcesses: true };
  const describe = (error: unknown): string => {
    signal.throwIfAborted();
    return error instanceof Error ? error.message : String(error);
  };
  deployment.isSettingUp = true;
  for (const [index, step] of program.setup.entries()) {
    onStep?.(`setup: ${step.label}`);
    const problem = await ('run' in step
      ? abortable(
          runUserCode(context, async () => step.run(deployment.ownAddresses)),
          signal,
        ).then(() => null, describe)
      : runCommand(deployment, step, signal));
    if (problem !== null) throw new LightconeError('LC_FILE', `the \`setup\` step ${step.label} failed: ${problem}`, { step: index });
  }
  deployment.isSettingUp = false;
}
