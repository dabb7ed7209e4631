/** Temporary databases with their `setup`, for services that the caller starts itself. */
import { Outside } from './network/outside.ts';
import type { RealProgram } from './program.ts';
import { Deployment, type DeploymentParts } from './run/deployment.ts';
import { runSetup } from './run/setup.ts';

const WITHOUT_CLIENTS = { hosts: new Map(), mailHosts: [], operations: {}, timeoutMs: 0, atLeastOnce: [], ignore: [], accept: {} };

/**
 * The steps run in the fence of the first service. They write real files, because the services will look for those.
 * Resolves with the function that ends the servers. Rejects with LC_ENVIRONMENT or LC_FILE.
 */
export async function prepareDatabases(
  given: Pick<RealProgram, 'name' | 'services' | 'databases' | 'setup'>,
  options: Required<Pick<DeploymentParts, 'isFenced' | 'databaseLinks' | 'signal'>>,
): Promise<() => Promise<void>> {
  const program = { ...WITHOUT_CLIENTS, ...given };
  const failure = new AbortController();
  const fail = (error: unknown): void => failure.abort(error);
  const signal = AbortSignal.any([options.signal, failure.signal]);
  const outside = new Outside({ program, mail: { add() {} }, runStub: (work) => work(), fail });
  const deployment = new Deployment({ ...options, program, outside, signal, fail });
  try {
    await deployment.open();
    await runSetup(program, deployment, signal);
  } catch (error) {
    await deployment.close();
    throw error;
  }
  return () => deployment.close();
}
