/** The databases of a program on real processes: the servers that the simulated ones stand for. */

import { execFile } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { LightconeError } from '../../base/core/index.ts';
import type { StartContext } from '../../clusters/adapters/index.ts';
import {
  addressIn,
  type CheckedService,
  type DatabaseAddress,
  type DatabaseAddresses,
  type DatabaseName,
  envFileOptionsOf,
  envFilesOf,
  PLAIN_START,
  runSqlFiles,
  startFolderOf,
} from '../definition/index.ts';
import type { RealDatabase } from '../simulated-runner/databases/database.ts';
import { databases } from '../simulated-runner/databases/databases.ts';
import { HOST } from './listening.ts';
import { describeError, failureError } from '../simulated-runner/run/failures/failure-report.ts';
import { lastLines } from '../simulated-runner/run/failures/process-log.ts';
import { setupGuardOption } from './setup-guard.ts';

const SETUP_MS = 600_000;

/** Throws LC_USAGE. */
export function realTimeOf(name: DatabaseName): RealDatabase {
  const { realTime } = databases[name];
  if (realTime !== undefined) return realTime;
  throw new LightconeError('LC_USAGE', `\`check\` does not start ${name} for a program: use \`simulate\``, { database: name });
}

/** They stand beside the last node: who is cut off from it does not reach them either. */
export async function startDatabases(names: readonly DatabaseName[], context: StartContext): Promise<DatabaseAddresses> {
  const machine = context.nodes.at(-1) as string;
  const started: { [name: string]: DatabaseAddress } = {};
  for (const name of names) {
    const target = { host: HOST, port: await context.ports.take() };
    await realTimeOf(name).start(target.port, context);
    const { host, port } = await context.links.open({ from: '*', to: machine, target, service: 'peer' });
    started[name] = { name, host, port, url: databases[name].url(host, port) };
  }
  return started as DatabaseAddresses;
}

const COMMAND_ADVICE = 'use `simulate`, or name the SQL files of that step';

/** Runs the `setup` of a program, if it has one. A script gets `env`. Throws LC_FILE, or LC_USAGE for a command. */
export async function setUpDatabases(
  program: CheckedService,
  addresses: DatabaseAddresses,
  env: { readonly [name: string]: string },
  { directory, signal }: StartContext,
): Promise<void> {
  const { name, databases: names, setupSteps: setup, entry, command = PLAIN_START } = program;
  for (const [index, step] of (setup?.steps ?? []).entries()) {
    if (step.kind === 'command' || names.length === 0) {
      const what = `\`check\` does not run the \`setup\` step ${step.label}, since a real process could reach a real database`;
      throw new LightconeError('LC_USAGE', `${what}: ${COMMAND_ADVICE}`, { step: index });
    }
    try {
      if (step.kind === 'function') await step.run(addresses);
      else if (step.kind === 'sql') await runSqlFiles(step.files, names, addresses);
      else {
        const cwd = startFolderOf(entry, command) ?? directory;
        const guard = setupGuardOption(
          envFilesOf(program),
          names.map((each) => addressIn(addresses, each).port),
        );
        const options = {
          cwd,
          env: { ...process.env, ...env, NODE_OPTIONS: `${guard} ${env.NODE_OPTIONS ?? process.env.NODE_OPTIONS ?? ''}` },
          signal,
          timeout: SETUP_MS,
          maxBuffer: Number.POSITIVE_INFINITY,
        };
        await promisify(execFile)(process.execPath, [...envFileOptionsOf(command), fileURLToPath(step.url)], options);
      }
    } catch (error) {
      signal.throwIfAborted();
      const { stdout = '', stderr = '' } = error as { readonly stdout?: string; readonly stderr?: string };
      const log = lastLines([stdout, stderr]);
      const reason =
        step.kind === 'module'
          ? [log.find((line) => /^\w*error\b/i.test(line)) ?? `${step.label} exited with an error`]
          : describeError(error, false);
      const fallback = 'correct that step, or add what it lacks to `env` or to an earlier step';
      throw failureError({ subject: `the \`setup\` of ${name} failed`, reason, log, fallback, data: { step: index } });
    }
  }
}
