/** Says what a job of CI needs in the place of a `copy`, which stays out of git. */
import { pathToFileURL } from 'node:url';
import { attempt } from '../../base/node/attempt.ts';
import { copyFolderOf, readCopy, variablesOfCopy } from '../../services/definition/index.ts';
import type { Fields } from '../../services/project-reader/index.ts';
import { PROGRAM } from '../shell/help.ts';
import { fieldSource } from './source-text.ts';

/** The job's own shell and package manager set these. */
const OF_THE_JOB = /^(npm_.*|PATH|NODE|INIT_CWD|PORT|VIRTUAL_ENV.*)$/;

export function describeCopyInCi(fields: Fields, file: string): readonly string[] {
  const folder = copyFolderOf(fields.copy, file, pathToFileURL(file));
  if (folder === undefined) return [];
  const copy = attempt(() => readCopy(folder));
  const names = Object.keys(variablesOfCopy(copy)).filter((name) => !OF_THE_JOB.test(name));
  const servers = Object.entries(copy?.servers ?? {}).flatMap(([kind, { databases, ports, settings }]) => {
    const options = { databases: databases.map(({ name }) => name), addresses: ports.map((port) => `localhost:${port}`), settings };
    return [[kind, Object.fromEntries(Object.entries(options).filter(([, value]) => Object.keys(value).length > 0))]];
  });
  return [
    `The job cannot run ${file} yet, because your copy and its recording stay out of git. Remove \`copy\` and \`recording\`, and add:`,
    '  `setup` with your migrations and a seed of made-up accounts, or with a dump of made-up data',
    ...(names.length === 0 ? [] : [`  \`env\` with test values for ${names.sort().join(', ')}`]),
    ...(servers.length === 0 ? [] : [`  ${fieldSource('servers', Object.fromEntries(servers), '  ')}`]),
    `Then run \`${PROGRAM} record\`, and commit that new recording.`,
  ];
}
