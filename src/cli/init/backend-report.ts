/** What `init program` tells the user about a backend on real processes. */
import {
  type Backend,
  type BackendDraft,
  DEFINITION,
  type Exploration,
  type Failure,
  lacksBuild,
  lacksDependencies,
  pageFailureOf,
} from '../../services/project-reader/index.ts';
import { PROGRAM } from '../shell/help.ts';
import { describeResult } from './attempt-log.ts';
import { describeFailedStart, describeSettings, printable } from './trial-report.ts';

export const describeRefusal = (refusal: string | undefined): readonly string[] =>
  refusal === undefined
    ? []
    : [
        `The simulator cannot run this project: ${refusal.replace(/\.$/, '')}.`,
        `So the definition is for \`${PROGRAM} check\`, which runs real processes, and not for \`${PROGRAM} simulate\`.`,
      ];

/** `isBrief` omits the command, the databases and the setup, which the log of the first attempt has shown. */
export function describeBackend(draft: BackendDraft, { name }: Backend, isBrief = false): readonly string[] {
  const { start, folder, workers, databases, sqlite, nodes } = draft;
  const source = start.isUsual === true ? `as is usual for ${name}` : `from ${start.source}`;
  return [
    ...(isBrief ? [] : [`It starts \`${start.command}\`${folder === '.' ? '' : ` in ${folder}`}, ${source}.`]),
    ...workers.map((command) => `Worker: \`${command}\`.`),
    ...(sqlite && nodes === 1 ? ['It keeps its data in SQLite, so it gets one instance. If production runs several, raise `nodes`.'] : []),
    ...(databases.length === 0 && !sqlite ? ["No database was found. Name its servers, as in `databases: ['postgres']`."] : []),
    ...describeSettings(draft, isBrief),
  ].map(printable);
}

/** What is still wrong with a service that starts. */
export const describeDoubts = (exploration: Exploration): readonly string[] =>
  pageFailureOf(exploration) === null ? [] : [printable(`The service starts, but ${describeResult(exploration).join(': ')}`)];

/** `options` are those that the next command needs again. */
export const describeUntried = (obstacle: string, options: string): readonly string[] => [
  `Nothing was run, and ${DEFINITION} has only what the files say: ${obstacle}.`,
  `After that, let this command try the definition and write its operations: ${PROGRAM} init program --operations${options}`,
];

export const inFolderOf = ({ folder }: Backend): string => (folder === '.' ? '' : ` in ${folder}`);

export function adviceFor(failure: Failure, backend: Backend): string {
  const { install, build } = backend;
  if (build !== undefined && lacksBuild(failure)) return `The project is not built. Run \`${build}\`${inFolderOf(backend)} first.`;
  if (lacksDependencies(failure)) {
    const how = install === undefined ? '' : `, as with \`${install}\`${inFolderOf(backend)}`;
    return `Something is not installed, and the trial has no network. Install the project's dependencies first${how}.`;
  }
  if (failure.step !== undefined) return 'Change that step of `setup`, or add the variables that it needs to `env`.';
  return `Change the \`command\` of \`services.${failure.node?.replace(/-\d+$/, '') ?? 'web'}\`, or add the variables that it needs to \`env\`. The web service has to listen on $PORT, or on its \`port\`.`;
}

export function describeFailedBackend(exploration: Exploration, failure: Failure, backend: Backend, options: string): readonly string[] {
  const lines = describeFailedStart(exploration);
  return failure.code === 'LC_ENVIRONMENT' && failure.step === undefined && failure.node === undefined
    ? lines
    : [
        ...lines.slice(0, -1),
        adviceFor(failure, backend),
        `After that, let this command write the operations: ${PROGRAM} init program --operations${options}`,
      ];
}
