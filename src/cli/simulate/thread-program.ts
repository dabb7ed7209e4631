/** Loads a user's program again in a further thread, with what the command's thread has prepared. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import {
  adoptPreparation,
  type ReleaseOptions,
  type SearchedProgram,
  type SharedPreparation,
  searchedProgram,
} from '../../services/simulated-runner/index.ts';
import { defaultExportOf } from '../shell/user-module.ts';

export interface ThreadProgram {
  readonly file: string;
  readonly release: ReleaseOptions;
  readonly preparation: SharedPreparation;
}

export async function loadThreadProgram({ file, release, preparation }: ThreadProgram): Promise<SearchedProgram> {
  const simulated = searchedProgram(await defaultExportOf(file), file, pathToFileURL(resolve(file)), release);
  await adoptPreparation(simulated, preparation);
  return simulated;
}
