/** Writes the definition of a project that has none, for `lightcone record`. */

import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { LightconeError } from '../../base/core/index.ts';
import { COPY_MANIFEST, createRedactor, envFilesAround, PRIVATE_FOLDER, PublicNames } from '../../services/definition/index.ts';
import {
  type Backend,
  backendFieldsOf,
  type CopiedService,
  DEFINITION,
  type Fields,
  findRecordableStart,
  firstBackendDraft,
  type Project,
  readBackend,
  readNodeBackend,
  readProject,
  type TrialRunner,
} from '../../services/project-reader/index.ts';
import { hasRows } from '../../services/stores/index.ts';
import { withAttemptLog } from '../init/attempt-log.ts';
import { adviceFor, describeBackend, describeDoubts, inFolderOf } from '../init/backend-report.ts';
import { definitionSource } from '../init/definition-template.ts';
import { createTrialRunner, obstacleOf, refuseEmbeddedDatabase } from '../init/init-backend.ts';
import { isNodeService, secretFilesOf } from '../init/init-program.ts';
import { describeUnreadable } from '../init/trial-report.ts';
import { writeFiles } from '../init/write-files.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import { PROGRAM } from '../shell/help.ts';
import type { Io } from '../shell/verb.ts';
import { addStubs, removeRedis } from './definition-edits.ts';
import type { MadeCopy } from './from.ts';
import { isUntracked } from './sqlite-notices.ts';
import { markDefinitionAsFailed, offerRunningServer } from './unused-definition.ts';

export interface NewDefinition {
  /** Why its services do not start. The project's tests may run all the same. */
  readonly failure: LightconeError | null;
  /** Adds a stub for each origin. False: the file no longer has the form for that. */
  addHosts(origins: readonly string[]): boolean;
  /** False: the definition stays as it is. */
  removeRedis?(): boolean;
}

/** A recording on a copy holds the developer's own login and data, and replays nowhere else. */
const recordingFieldsOf = (
  isPrivate: boolean,
): string => `  // Each request of \`lightcone record\` that changed data is an operation. \`skip\` leaves some out by name.
  recording: { file: new URL('${isPrivate ? `../${PRIVATE_FOLDER}/` : ''}program.recording.har', import.meta.url), skip: [] },
  // Further operations, written by hand.
  operations: {},
`;

function sourceOf(fields: Fields, origins: readonly string[], hasOwnData = false): string {
  // `hosts` takes a host name once, and https comes later in this order.
  const hosts = [...new Map(origins.toSorted().map((origin) => [new URL(origin).hostname, origin])).values()];
  return definitionSource('check', fields, hosts, { imports: [], helpers: '', fields: recordingFieldsOf(hasOwnData || 'copy' in fields) });
}

/** The copy takes the place of the project's migrations and seeds. */
function withCopy(fields: Fields, copy: MadeCopy | null): Fields {
  if (copy === null) return fields;
  const { setup: _, databases = [], ...others } = fields;
  const kinds = [...new Set([copy.kinds, databases].flat())];
  return { ...others, ...(kinds.length > 0 && { databases: kinds }), copy: pathToFileURL(copy.folder) };
}

function onCopy(backend: Backend, { kinds }: MadeCopy): Backend {
  const databases = [...kinds, ...backend.databases.filter((kind) => !hasRows(kind))];
  const sqlite = { isChosen: false, ownFiles: [] };
  return { ...backend, databases, sqlite, isFixed: true, schema: null, schemas: [], seeds: [], embedded: undefined };
}

/** No other attempt mends a copy that does not load. */
const runnerOnCopy = (runner: TrialRunner, copy: MadeCopy | null): TrialRunner => ({
  ...runner,
  async tryWork(fields, work, listener) {
    const trial = await runner.tryWork(withCopy(fields, copy), work, listener);
    if (copy !== null && 'error' in trial && Object(trial.error).data?.step !== undefined) throw trial.error;
    return trial;
  },
});

function writeCopiedService(copy: MadeCopy, { fields, origins, failure }: CopiedService, io: Io): NewDefinition {
  writeFiles('.', { [DEFINITION]: sourceOf(withCopy(fields, copy), origins) }, io);
  const redact = createRedactor([...envFilesAround('.'), join(copy.folder, COPY_MANIFEST)]);
  return {
    failure: failure && new LightconeError(failure.code, redact(`${failure.message}\nThen run \`${PROGRAM} record\` again.`)),
    addHosts: (more) => addStubs(DEFINITION, more),
  };
}

function findBackend(args: Arguments): { readonly backend: Backend; readonly project: Project | null } {
  const [project, commands] = [readProject(undefined), { command: args.text('command'), migrate: args.text('migrate') }];
  const hasStart = (project.service ?? project.startCommand) !== null;
  const other = isNodeService(project) ? null : readBackend(commands);
  if (other !== null && (other.name !== null || !hasStart)) return { backend: other, project: null };
  const backend = hasStart ? readNodeBackend(project, commands) : null;
  if (backend !== null) return { backend, project: commands.command === undefined ? project : null };
  const elsewhere =
    project.servicesBelow.length === 0 ? '' : `run this in the folder of your backend (${project.servicesBelow.join(', ')}), or `;
  throw usageError(
    `no start command was found in this folder: ${elsewhere}name it, as in \`${PROGRAM} record --command 'bin/server --port $PORT' --migrate bin/migrate\`. If your application already runs, use \`${PROGRAM} record --from PORT\``,
  );
}

/** Throws a LightconeError if nothing may be run. */
export async function writeDefinition(args: Arguments, io: Io, copy: MadeCopy | null): Promise<NewDefinition> {
  if (copy?.service) return writeCopiedService(copy, copy.service, io);
  const isFenced = !args.has('no-fence');
  const offer = copy === null && isFenced ? offerRunningServer() : undefined;
  if (offer !== undefined)
    io.out(`${offer}\nTo do that, press Ctrl-C first. Meanwhile, Lightcone tries to start the project from its files.`);
  const found = findBackend(args);
  const { backend, project } = copy === null ? found : { backend: onCopy(found.backend, copy), project: null };
  if (backend.missingBuild !== undefined)
    throw usageError(
      `the project is not built: run \`${backend.missingBuild}\`${inFolderOf(backend)}, and then \`${PROGRAM} record\` again`,
    );
  refuseEmbeddedDatabase(backend, isFenced);
  const redact = createRedactor(secretFilesOf(backend), new PublicNames());
  for (const line of describeUnreadable(backend.folders)) io.out(line);
  const untried = withCopy(backendFieldsOf(firstBackendDraft(backend)), copy);
  const obstacle = obstacleOf(backend, untried, isFenced);
  const isGuessed = copy === null && !args.has('command') && !args.has('migrate');
  if (obstacle !== null) {
    writeFiles('.', { [DEFINITION]: sourceOf(untried, []) }, io);
    if (isGuessed) markDefinitionAsFailed();
    throw usageError(
      redact(`nothing was run, and ${DEFINITION} has only what the files say: ${obstacle}. Then run \`${PROGRAM} record\` again`),
    );
  }
  const runner = runnerOnCopy(createTrialRunner({ io, redact }, isFenced, args.texts('database')), copy);
  const { draft, fields, exploration } = await withAttemptLog(
    { io, redact },
    backend,
    (listener) => findRecordableStart(backend, project, runner, listener),
    (best) => {
      writeFiles('.', { [DEFINITION]: sourceOf(withCopy(backendFieldsOf(best), copy), []) }, io);
      return `${PROGRAM} record`;
    },
  );
  const { failure, origins, hasTables } = exploration;
  const hasOwnData = draft.sqlite !== undefined && backend.sqlite.ownFiles.some(isUntracked);
  writeFiles('.', { [DEFINITION]: sourceOf(withCopy(fields, copy), origins, hasOwnData) }, io);
  if (isGuessed && failure !== null) markDefinitionAsFailed();
  const isAsFirstAttempt = String(describeBackend(draft, backend)) === String(describeBackend(firstBackendDraft(backend), backend));
  io.out(
    redact(
      [
        ...describeBackend(draft, backend, draft.folder === '.' && isAsFirstAttempt),
        ...describeDoubts(exploration),
        ...(hasTables
          ? []
          : ['The database has no tables. Name your migrations in `setup`, or go through the installer while you record.']),
        ...(copy === null && (failure !== null || !hasTables)
          ? [offer ?? `It is quicker to start your application as usual, and then run \`${PROGRAM} record --from PORT\`.`]
          : []),
        '',
      ].join('\n'),
    ),
  );
  const message = failure && `${failure.message.replace(/; correct its command.*/, '.')}\n${adviceFor(failure, backend)}`;
  return {
    failure: failure && new LightconeError(failure.code, redact(`${message} Then run \`${PROGRAM} record\` again.`)),
    addHosts: (more) => addStubs(DEFINITION, more),
    removeRedis: () =>
      isFenced && !args.has('database') && !backend.isFixed && !backend.source.withoutDefault.has('REDIS_URL') && removeRedis(DEFINITION),
  };
}
