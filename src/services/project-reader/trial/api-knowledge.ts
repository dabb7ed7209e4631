/** Reads what the files of a project say about its API, before the trial run. */

import { LightconeError } from '../../../base/core/index.ts';
import { findDescriptionFile, readDescription } from '../api/openapi/description-file.ts';
import { findDescriptionHints } from '../api/openapi/served-description.ts';
import { findRoleNames } from '../api/source/role-names.ts';
import { findSeededAccounts } from '../api/source/seeded-accounts.ts';
import type { ApiKnowledge } from './exploration.ts';
import { HarTrial } from './har-trial.ts';

/** The files that the user has named. */
export interface ApiFiles {
  readonly openapi: string | undefined;
  readonly har: string | undefined;
}

/** A broken file that the user has not named need not keep the service from starting, and the service may serve a better one. */
async function readSource(folders: readonly string[], { openapi, har }: ApiFiles): Promise<Pick<ApiKnowledge, 'source' | 'problems'>> {
  if (har !== undefined) return { source: null, problems: [] };
  const path = openapi ?? findDescriptionFile(folders);
  try {
    return { source: path === null ? null : await readDescription(path), problems: [] };
  } catch (error) {
    if (openapi !== undefined || !(error instanceof LightconeError)) throw error;
    return { source: null, problems: [`${error.code}: ${error.message}`] };
  }
}

/** Throws LC_FILE if a file that the user has named is broken or oversized. */
export async function readApiKnowledge(folders: readonly string[], files: ApiFiles): Promise<ApiKnowledge> {
  const { source, problems } = await readSource(folders, files);
  const hints = await findDescriptionHints(folders);
  const accounts = findSeededAccounts(folders, source);
  const har = files.har === undefined ? undefined : new HarTrial(files.har, folders, accounts);
  return { source, har, problems, hints, accounts, roleNames: findRoleNames(folders) };
}
