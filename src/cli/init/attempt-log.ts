/** Shows each attempt to start a backend as it happens, and keeps the best draft after Ctrl-C. */
import {
  type AttemptListener,
  type Backend,
  type BackendDraft,
  DEFINITION,
  describeStep,
  type Exploration,
  envPathsOf,
  firstBackendDraft,
  pageFailureOf,
  stepsOf,
  withPrintedError,
} from '../../services/project-reader/index.ts';
import { describeRefusal } from '../../services/real-runner/index.ts';
import { PROGRAM } from '../shell/help.ts';
import { printable } from './trial-report.ts';
import type { Job } from './trial-steps.ts';

const MOST_NAMES = 8;

function partsOf(draft: BackendDraft): readonly string[] {
  const { databases, servers, workers, port, nodes, envChoice } = draft;
  const parts = {
    databases: databases.map((kind) => [kind, ...Object.values(servers[kind] ?? {}).flat()].join(' ')),
    setup: stepsOf(draft).map(describeStep),
    'env files': envPathsOf(envChoice),
    workers,
    instances: [`${nodes} on ${port ?? '$PORT'}`],
  };
  return Object.entries(parts).map(([name, values]) => `${name}: ${values.join(', ') || 'none'}`);
}

/** What differs from the previous attempt. The values of variables are not shown. */
function describeChanges(draft: BackendDraft, previous: BackendDraft | undefined): readonly string[] {
  if (previous === undefined) return partsOf(draft).slice(0, 2);
  const [before, now] = [
    { ...previous.fileVariables, ...previous.env },
    { ...draft.fileVariables, ...draft.env },
  ];
  const changed = Object.keys({ ...before, ...now }).filter((name) => before[name] !== now[name]);
  const names = changed.slice(0, MOST_NAMES).map((name) => (name in now ? name : `no ${name}`));
  const rest = changed.length > MOST_NAMES ? ` and ${changed.length - MOST_NAMES} more` : '';
  const variables = changed.length === 0 ? [] : [`variables: ${names.join(', ')}${rest}`];
  return [...partsOf(draft).filter((part) => !partsOf(previous).includes(part)), ...variables];
}

export function describeResult(exploration: Exploration): readonly string[] {
  const { failure, facts, hasTables } = exploration;
  const problem = failure === null ? pageFailureOf(exploration) : withPrintedError(failure);
  const verdict = problem?.message.split(/\n|; /, 1)[0] ?? (hasTables ? 'it starts' : 'it starts, but its database has no tables');
  return [verdict, problem?.printed ?? [], facts?.refusals.map(describeRefusal) ?? []].flat();
}

/** `keep` writes the definition of a draft, and returns the command that goes on with it. Null: it has written nothing. */
export async function withAttemptLog<T>(
  { io, redact }: Pick<Job, 'io' | 'redact'>,
  backend: Backend,
  search: (listener: AttemptListener) => Promise<T>,
  keep: (draft: BackendDraft) => string | null,
): Promise<T> {
  const tried: BackendDraft[] = [];
  let best: BackendDraft | undefined;
  let previousResult = '';
  let hasStarted = false;
  const print = (lines: readonly string[]): void => {
    for (const line of lines) io.err(`  ${printable(redact(line)).slice(0, 400)}`);
  };
  try {
    return await search({
      onAttempt(draft) {
        if (hasStarted) io.err('The service starts, but Lightcone checks whether another definition works better.');
        io.err(printable(redact(`Attempt ${tried.length + 1}: ${draft.start.command} (from ${draft.start.source})`)));
        print(describeChanges(draft, tried.at(-1)));
        tried.push(draft);
      },
      onResult(exploration) {
        io.breathe(() => 'nothing was written');
        const result = describeResult(exploration);
        print(exploration.failure !== null && result.join() === previousResult ? ['the same failure'] : result);
        previousResult = result.join();
        hasStarted = exploration.failure === null;
      },
      onRepeatedError(count) {
        io.err(`${count} attempts failed with the same error, so Lightcone stops trying other definitions.`);
      },
      onBest(draft) {
        best = draft;
      },
    });
  } catch (error) {
    const next = io.signal.aborted ? keep(best ?? tried.at(-1) ?? firstBackendDraft(backend)) : null;
    if (next !== null)
      io.breathe(
        () =>
          `${DEFINITION} has the draft that got furthest. Correct it and run \`${next}\`, delete it to start over, ` +
          `or run \`${PROGRAM} record --from PORT\``,
      );
    throw error;
  }
}
