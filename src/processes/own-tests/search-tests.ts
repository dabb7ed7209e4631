/** The serial comparison of the requests that the project's own tests send. They are recorded afresh for each search. */
import { matchesPattern } from '../../comparison/index.ts';
import { LightconeError } from '../../core/index.ts';
import { type RecordedOperations, stateBefore } from '../../experiments/index.ts';
import { compare } from '../compare.ts';
import { listed } from '../limits.ts';
import type { RealProgram } from '../program.ts';
import type { RealResult, SearchOptions } from '../results.ts';
import { type Observation, observe } from './observe.ts';
import { Placements } from './placements.ts';
import type { TestOperation } from './selection.ts';
import { StartedService } from './started-service.ts';
import { TestCursor } from './test-cursor.ts';
import { TestSession } from './test-session.ts';
import { TestStates } from './test-states.ts';
import { TestsRunner } from './tests-runner.ts';

const OTHER_PAIRS = 'pairs of requests that come from different tests, and requests that are refused although they write';

/** The operations in the name of a finding. A crash names none. */
export const operationsIn = (only: string | undefined): readonly string[] =>
  only === undefined || /^(crash|stays-down)\b/.test(only) ? [] : (only.split(':')[1] ?? only).split('+');

/** Throws LC_USAGE. */
function chooseOperations({ recording, atLeastOnce }: RealProgram, all: readonly TestOperation[], only: string | undefined) {
  const { skip = [] } = recording ?? {};
  const [names, named] = [all.map(({ name }) => name), operationsIn(only)];
  for (const [place, patterns] of Object.entries({ '`recording.skip`': skip, '`atLeastOnce`': atLeastOnce, '--only': named })) {
    const unknown = patterns.find((pattern) => !names.some((name) => matchesPattern(pattern, name)));
    if (unknown !== undefined)
      throw new LightconeError(
        'LC_USAGE',
        `${place} has ${JSON.stringify(unknown)}, which is no request of the tests; there are: ${names.join(', ')}`,
      );
  }
  const skipped = names.filter((name) => skip.some((pattern) => matchesPattern(pattern, name)));
  const chosen = all.filter(({ name }) => !skipped.includes(name) && (named.length === 0 || named.includes(name)));
  if (chosen.length === 0) throw new LightconeError('LC_USAGE', '`recording.skip` leaves no request of the tests to compare: skip fewer');
  return { chosen, skipped };
}

const recordedOf = (chosen: readonly TestOperation[], skipped: readonly string[], { notTested }: Observation): RecordedOperations => ({
  // `PausedTest` has tried each request before the survey sees it.
  operations: chosen.map(({ name, entry, pattern }) => ({
    name,
    request: `${entry.request.method} ${pattern}`,
    isRefusal: false,
    mustChangeData: false,
  })),
  ambientEffects: [],
  isForwardOnly: true,
  notTested: [
    ...notTested,
    ...(skipped.length === 0 ? [] : [`the requests ${listed(skipped)}, which \`recording.skip\` leaves out`]),
    OTHER_PAIRS,
  ],
  startsOf: (earlier, later) =>
    chosen.some(({ name, partners }) => name === later && partners.includes(earlier)) ? [stateBefore(later)] : [],
});

/** The `client` of the program is its test command. Its own `operations` are left out. */
export async function searchTests(given: RealProgram, options: SearchOptions): Promise<RealResult> {
  const operations: { [name: string]: RealProgram['operations'][string] } = {};
  const program = { ...given, operations, atLeastOnce: given.atLeastOnce.filter((name) => !Object.hasOwn(given.operations, name)) };
  const [session, startMs] = [new TestSession(program, options), Date.now()];
  let cursor: TestCursor | undefined;
  try {
    await session.open();
    const observation = await observe(session, Object.keys(given.operations), options);
    const { chosen, skipped } = chooseOperations(program, observation.selection.operations, options.only);
    cursor = new TestCursor(session, observation.selection);
    for (const operation of chosen) operations[operation.name] = (context) => cursor?.send(operation, (context as { url: string }).url);
    const states = new TestStates(session, cursor, new StartedService(session, observation.dropsDatabases));
    const placements = new Placements(states.placements);
    const result = await compare(session, new TestsRunner(session, states, chosen, startMs), recordedOf(chosen, skipped, observation), {
      ...options,
      onFinding: (finding, sofar) => options.onFinding?.(placements.addToFinding(finding), placements.addToResult(sofar)),
    });
    return placements.addToResult(result);
  } finally {
    await cursor?.stop();
    await session.close();
  }
}
