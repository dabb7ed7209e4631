/** The programs of a system that `lightcone doctor` knows. `LIGHTCONE_POSTGRES_BIN` names the folder of another PostgreSQL. */
import { join } from 'node:path';
import { binariesOf, doctor, systemNamed } from '../../../src/clusters/adapters/index.ts';

export const missingFor = (system: string): readonly string[] =>
  doctor([systemNamed(system)]).flatMap(({ missing }) => missing.map(({ binary }) => binary));

/** Throws LC_ENVIRONMENT. */
export function programOf(system: string, name: string): string {
  const folder = system === 'postgres' ? process.env.LIGHTCONE_POSTGRES_BIN : undefined;
  return folder ? join(folder, name) : binariesOf(systemNamed(system))(name);
}
