/** The servers that `npm run test:all` needs: Debian's whole MariaDB, and conda-forge's MySQL, MongoDB and Kubernetes, with actionlint. */
import { findBinary, type Requirement } from '../src/clusters/adapters/index.ts';
import { type CondaServer, fromConda, installFromConda } from './conda.ts';
import { install } from './servers.ts';

export { condaBinary } from './conda.ts';

export const mariadb: Requirement = { binary: 'mariadbd', paths: ['/usr/sbin'], package: 'mariadb-server' };

/** Installs what is missing, and returns a sentence for each server that could not be installed. */
export async function installFurtherServers(): Promise<readonly string[]> {
  // The server alone, which CI installs, lacks this program and the client.
  const refusal = findBinary({ ...mariadb, binary: 'mariadbd-safe' }) === null ? install([mariadb.package]) : null;
  const failures = [refusal === null ? null : `${mariadb.package} could not be installed: ${refusal}`];
  for (const name of Object.keys(fromConda) as CondaServer[]) failures.push(await installFromConda(name));
  return failures.filter((failure) => failure !== null);
}
