/** What `init program${options}` tells the user about the project and about its trial run. */
import {
  type BaseDraft,
  countReplayed,
  DEFINITION,
  type Draft,
  describeStep,
  type Exploration,
  envPathsOf,
  findUnreadable,
  type HarReplay,
  type Project,
  type Rehearsal,
  stepsOf,
} from '../../services/project-reader/index.ts';
import { statusOfCode } from '../../services/wire/index.ts';
import { PROGRAM } from '../shell/help.ts';
import type { RunVerb } from './definition-template.ts';

const PRISMA_ADVICE =
  'Prisma connects through its native engine, which is not simulated. Give PrismaClient a driver adapter, such as @prisma/adapter-pg.';

const GRPC_ADVICE =
  'No operations are generated for gRPC or Connect. See docs/guides/grpc.md in the package lightcone for how to write them.';

const MOST_NAMED = 5;

/** Returns no line if everything in the project can be read. */
export function describeUnreadable(folders: readonly string[]): readonly string[] {
  const paths = findUnreadable(folders);
  const more = paths.length > MOST_NAMED ? ` and ${paths.length - MOST_NAMED} more` : '';
  return paths.length === 0 ? [] : [printable(`Skipped, because permission is denied: ${paths.slice(0, MOST_NAMED).join(', ')}${more}.`)];
}

export function describeSettings(draft: BaseDraft, isBrief = false): readonly string[] {
  const { envChoice, compose, databases } = draft;
  const sources = [envPathsOf(envChoice), compose?.path ?? []].flat();
  const steps = stepsOf(draft).map(describeStep);
  return [
    sources.length === 0 ? [] : `Settings: ${sources.join(' and ')}.`,
    draft.composeNotes.map(printable),
    isBrief || databases.length === 0 ? [] : `Databases: ${databases.join(', ')}.`,
    isBrief || steps.length === 0 ? [] : `Setup: ${steps.join(', then ')}.`,
    draft.notes,
  ].flat();
}

/** How the services start, and what was left out. */
export function describeDraft(draft: Draft, project: Project): readonly string[] {
  const { service, worker } = draft;
  const command = [...service.execArgv, service.entry, ...service.args].join(' ');
  const dropped = [...new Set([...service.dropped, ...(worker?.dropped ?? [])])];
  return [
    `It starts ${command === service.entry ? command : `\`node ${command}\``}.`,
    project.service?.note ?? [],
    dropped.length === 0 ? [] : `Left out of the start command: ${dropped.join(', ')}.`,
    project.others.length === 0 ? [] : `Not started: ${project.others.join(', ')}. Add to \`services\` what takes part.`,
    describeSettings(draft),
    project.usesGrpc ? GRPC_ADVICE : [],
    project.lacksPrismaAdapter ? PRISMA_ADVICE : [],
    project.unsupported.length === 0
      ? []
      : `Not simulated: ${project.unsupported.join(', ')}. Switch what uses that off, with a variable in \`env\`.`,
  ].flat();
}

export const describeFailedStart = ({ failure, setupLines, origins }: Exploration, options = ''): readonly string[] => [
  'The trial run failed.',
  ...setupLines,
  `${failure?.code}: ${failure?.message}`,
  ...(origins.length === 0 ? [] : [`It called ${origins.join(', ')}: the stubs in \`hosts\` may have to answer more than {}.`]),
  '',
  failure?.code === 'LC_RUNTIME' || failure?.code === 'LC_ENVIRONMENT'
    ? `After that, delete the folder lightcone, and run this command again: ${PROGRAM} init program`
    : `Correct ${DEFINITION}, and then let this command write the operations: ${PROGRAM} init program --operations${options}`,
];

export const describeNextStep = (verb: RunVerb, path: string): string => `Next: ${PROGRAM} ${verb} ./${path}`;

export interface Row {
  readonly request: string;
  readonly name: string;
  readonly writes: boolean;
  readonly isOk: boolean;
  /** It is among the operations of the written file. */
  readonly isIncluded: boolean;
  /** The status of its failure, if it got one. */
  readonly status: number | null;
  readonly remark: string;
}

/** Text of a description or of an answer must not steer the terminal. */
export const printable = (text: string): string => text.replace(/\p{Cc}+/gu, ' ');

export function rowsOf({ workflow, refused }: Exploration, rehearsal: Rehearsal | null): readonly Row[] {
  const learned = (workflow?.report ?? []).map(({ method, path, name, writes, succeeded, included, status, reason }) => {
    const error = included ? (rehearsal?.failure === null ? rehearsal.errors.get(name) : 'not run') : undefined;
    const failure = [status ?? [], reason === '' ? [] : reason].flat().join(': ');
    const remark = error !== undefined ? `${error} in the generated code` : succeeded ? reason : failure;
    const isOk = succeeded && error === undefined;
    return {
      request: `${method} ${path}`,
      name,
      writes,
      isOk,
      isIncluded: included,
      status: succeeded ? statusOfCode(error ?? null) : status,
      remark,
    };
  });
  const notSimulated = refused.map(({ endpoint: { method, path, name }, reason }) => ({
    request: `${method} ${path}`,
    name,
    writes: method !== 'GET',
    isOk: false,
    isIncluded: false,
    status: null,
    remark: reason,
  }));
  return [...learned, ...notSimulated];
}

function describeReplay(replay: HarReplay): readonly string[] {
  const { requests, notes } = replay;
  const count = countReplayed(replay);
  return [
    `Operations from the recording: ${count} of ${requests.length} that write succeed.`,
    ...requests.map(({ name, request, failure }) =>
      failure === null ? `  ok      ${request}  ${name}` : `  failed  ${request}  ${name}: ${failure}`,
    ),
    ...(count === 0 || count === requests.length
      ? []
      : ['A search does not pass while a request fails. Remove its cause, or name it in `recording.skip`.']),
    ...notes,
    'Secrets and email addresses were replaced, but other text of the requests stays. Read the copy before you commit it.',
  ].map(printable);
}

function describeOperations(exploration: Exploration, rehearsal: Rehearsal | null): readonly string[] {
  const { source, workflow, replay, interruption } = exploration;
  if (replay !== undefined)
    return interruption === null ? describeReplay(replay) : ['The run ended while the recording was replayed:', interruption];
  if (interruption !== null) return ['No operations were written, because the run ended while they were tried:', interruption];
  if (source === null || workflow === null) return ['No OpenAPI description was found, so `operations` is an example to replace.'];
  const rows = rowsOf(exploration, rehearsal);
  const [writes, reads] = [rows.filter((row) => row.writes), rows.filter((row) => !row.writes)];
  const count = (some: readonly Row[]): string => `${some.filter(({ isOk }) => isOk).length} of ${some.length}`;
  return [
    `Operations from ${source.location}: ${count(writes)} that write succeed, and ${count(reads)} that read.`,
    ...writes.map(({ isOk, request, remark }) => `  ${isOk ? 'ok    ' : 'failed'}  ${request}${remark === '' ? '' : `  (${remark})`}`),
    ...source.notes,
    ...workflow.notes,
  ]
    .map(printable)
    .concat(rehearsal?.failure ?? []);
}

export function describeTrial(
  verb: RunVerb,
  exploration: Exploration,
  rehearsal: Rehearsal | null,
  hosts: readonly string[],
): readonly string[] {
  return [
    verb === 'simulate' ? 'The service starts in the simulator.' : 'The service starts on real processes.',
    ...exploration.setupLines,
    ...(exploration.hasTables ? [] : ['The database has no tables. Name your migrations in `setup`.']),
    ...describeOperations(exploration, rehearsal),
    ...[...exploration.crashes].map(([error, request]) => printable(`The service crashed${request && ` after ${request}`}: ${error}`)),
    ...(hosts.length === 0 ? [] : [`Stubs in \`hosts\`, which answer {} until you edit them: ${hosts.join(', ')}.`]),
  ];
}
