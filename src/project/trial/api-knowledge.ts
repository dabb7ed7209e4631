/** Reads what the files of a project say about its API, before the trial run. */

import { readRecording } from '../api/har/recording.ts';
import { findDescriptionFile, readDescription } from '../api/openapi/description-file.ts';
import { findDescriptionHints } from '../api/openapi/served-description.ts';
import { findRoleNames } from '../api/source/role-names.ts';
import { findSeededAccounts } from '../api/source/seeded-accounts.ts';
import type { ApiKnowledge } from './exploration.ts';

/** The files that the user has named. */
export interface ApiFiles {
  readonly openapi: string | undefined;
  readonly har: string | undefined;
}

/** Throws LC_FILE for a broken or oversized file. */
export async function readApiKnowledge(folders: readonly string[], { openapi, har }: ApiFiles): Promise<ApiKnowledge> {
  const path = har ?? openapi ?? findDescriptionFile(folders);
  const source = path === null ? null : await (har === undefined ? readDescription(path) : readRecording(path));
  return {
    source,
    hints: await findDescriptionHints(folders),
    accounts: findSeededAccounts(folders, source),
    roleNames: findRoleNames(folders),
  };
}
