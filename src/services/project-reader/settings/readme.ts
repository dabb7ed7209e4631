/** The variables that a project without an example env file lists in its README. */
import { posix } from 'node:path';
import type { Variables } from '../../definition/index.ts';
import { filesIn, textOfFile } from '../files.ts';

const ASSIGNMENT = /^[ \t]*(?:export )?([A-Z][A-Z0-9_]+)[ \t]*=[ \t]*(?:"([^"\n]*)"|'([^'\n]*)'|([^\s#]*))[ \t]*(?:#.*)?\r?$/gm;

/** The first value of each variable counts. `folders` begins with that of the service. */
export function findReadmeVariables(folders: readonly string[]): Variables {
  const paths = folders.flatMap((folder) =>
    filesIn(folder).flatMap((name) => (/^readme\.md$/i.test(name) ? posix.join(folder, name) : [])),
  );
  const assignments = paths.flatMap((path) => [...textOfFile(path).matchAll(ASSIGNMENT)]);
  return Object.fromEntries(assignments.map(([, name, double, single, bare]) => [name, double ?? single ?? bare]).toReversed());
}
