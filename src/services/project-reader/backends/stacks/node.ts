/** A Node.js project on real processes, where Next.js and any start script can run as they do in production. */

import { posix } from 'node:path';
import type { Project } from '../../project.ts';
import { NO_ENV_FILES, withoutEnvOptions } from '../../settings/env-choices.ts';
import type { Start } from '../../start-script.ts';
import { readPackage, uses } from '../../workspaces.ts';
import { hasMainDatabase } from '../clients.ts';
import { has, quoteWord, type Stack } from './stack.ts';

const ADVICE = 'Let it use PostgreSQL or MySQL, with the address from the variable DATABASE_URL';

/** Returns undefined for an entry that needs a loader or a build. */
function nodeCommandOf(start: Start | null, folder: string): string | undefined {
  if (start === null || start.folder !== folder || !/(?<!\.[cm]?ts)$/.test(start.entry) || !has('.', start.entry)) return undefined;
  return ['node', ...withoutEnvOptions(start, NO_ENV_FILES).execArgv, posix.relative(folder, start.entry), ...start.args]
    .map(quoteWord)
    .join(' ');
}

/** `folder` is that of the service. */
export function readNode(folder: string, project: Project): Stack {
  const { service, databases, usesSqlite, schemas, seeds } = project;
  const home = readPackage(folder);
  const isNext = uses(home, 'next') && (service === null || service.entry.includes('.next/'));
  const scripts = ['start', 'start:prod', 'dev'].filter((name) => home.scripts?.[name] !== undefined).map((name) => `npm run ${name}`);
  const workerScript = Object.keys(home.scripts ?? {}).find((name) => /^([\w-]+:)?worker$/.test(name));
  return {
    name: isNext ? 'Next.js' : 'Node.js',
    starts: isNext ? ['next start --port $PORT'] : [nodeCommandOf(service, folder) ?? [], ...scripts].flat(),
    worker: nodeCommandOf(project.worker, folder) ?? (workerScript && `npm run ${workerScript}`),
    schemas,
    seeds,
    databases,
    embedded: usesSqlite ? { name: 'SQLite', isCertain: !hasMainDatabase(databases), advice: ADVICE } : undefined,
    env: { ...service?.env, ...(isNext && { NEXT_TELEMETRY_DISABLED: '1' }) },
    install: 'npm install',
    missingBuild: isNext && !has(folder, '.next/BUILD_ID') ? 'npx next build' : undefined,
    notes: isNext ? ['Run `npx next build` after each change.'] : [],
  };
}
