/** A Node.js project on real processes, where Next.js and any start script can run as they do in production. */

import { posix } from 'node:path';
import { findSqlFiles } from '../../migrations.ts';
import type { Project } from '../../project.ts';
import { START_SCRIPTS } from '../../services.ts';
import { NO_ENV_FILES, withoutEnvOptions } from '../../settings/env-choices.ts';
import type { Start } from '../../start-script.ts';
import { readPackage, uses } from '../../workspaces.ts';
import { hasMainDatabase } from '../clients.ts';
import { has, quoteWord, type Stack } from './stack.ts';

const NO_SERVER = /worker|test|e2e|debug|docker|client|front|docs|storybook|\b(db|ui|ci)\b/;
const FRONT_END = /^(vite|react-scripts|vue-cli-service|ng|parcel|webpack[\w-]*)( |$)/;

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
  const further = Object.keys(home.scripts ?? {}).filter((name) => /^(start:[\w:-]+|develop)$/.test(name) && !NO_SERVER.test(name));
  const direct = [nodeCommandOf(service, folder) ?? []].flat();
  const names = [...new Set([...START_SCRIPTS, ...further])].filter((name) => ![undefined, ...direct].includes(home.scripts?.[name]));
  const scriptsFor = (isFrontEnd: boolean): readonly string[] =>
    names.filter((name) => FRONT_END.test(String(home.scripts?.[name])) === isFrontEnd).map((name) => `npm run ${name}`);
  const isGuessed = service?.note !== undefined;
  const workerScript = Object.keys(home.scripts ?? {}).find((name) => /^([\w-]+:)?worker$/.test(name));
  return {
    name: isNext ? 'Next.js' : 'Node.js',
    starts: isNext ? ['next start --port $PORT'] : [...(isGuessed ? [] : direct), ...scriptsFor(false)],
    lastResorts: isNext ? [] : [...direct, ...scriptsFor(true)],
    worker: nodeCommandOf(project.worker, folder) ?? (workerScript && `npm run ${workerScript}`),
    hasScripts: true,
    schemas: usesSqlite && schemas.length === 0 ? findSqlFiles(folder) : schemas,
    seeds,
    databases,
    embedded: usesSqlite ? { name: 'SQLite', isCertain: !hasMainDatabase(databases) } : undefined,
    env: { ...service?.env, ...(isNext && { NEXT_TELEMETRY_DISABLED: '1' }) },
    install: 'npm install',
    missingBuild: isNext && !has(folder, '.next/BUILD_ID') ? 'npx next build' : undefined,
    notes: isNext ? ['Run `npx next build` after each change.'] : [],
  };
}
