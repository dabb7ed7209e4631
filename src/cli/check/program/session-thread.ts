/** The entry point of a thread that loads a program again, and runs it as a further worker of `check`. */
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { workerData } from 'node:worker_threads';
import { realProgramOf } from '../../../services/project-reader/index.ts';
import { installFileRedirection, serveSession } from '../../../services/real-runner/index.ts';
import { defaultExportOf } from '../../shell/user-module.ts';

export interface SessionThreadData {
  readonly file: string;
  readonly nodes: number | undefined;
  readonly usesSqlite: boolean;
}

const { file, ...options } = workerData as SessionThreadData;
installFileRedirection();
await serveSession(realProgramOf(await defaultExportOf(file), file, pathToFileURL(resolve(file)), options));
