/** For tests: one run of small services under faults that the test names. */
import { writeFileSync } from 'node:fs';
import { type JudgedRun, type Observer, type Plan, simulate } from '../../../simulator/index.ts';
import type { Fault } from '../../../verdicts/scenario/index.ts';
import type { CheckContext, OperationResult } from '../../definition/index.ts';
import type { IncidentOptions } from '../faults/incident.ts';
import { inTurn } from '../run/simulation.ts';
import { searchedProgram } from '../search/searched-program.ts';
import { folder } from '../testing.ts';

let files = 0;

export function writeService(source: string): URL {
  const entry = new URL(`service-${++files}.mjs`, folder);
  writeFileSync(entry, source);
  return entry;
}

/** An HTTP server. `handle` is the body of an asynchronous function; its error becomes a status 500 with the error's code or message. */
export const serving = (handle = ''): string => `
  const server = (await import('node:http')).createServer((request, response) => (async () => { ${handle} })().then(
    (text) => response.end(text),
    (error) => response.writeHead(500).end(String(error.cause?.code ?? error.code ?? error.message)),
  )).listen(process.env.PORT);`;

export const incident = (name: string, node: string, atMs: number, more: { options?: IncidentOptions; forMs?: number } = {}): Fault =>
  ({ fault: 'action', name, node, atMs, ...more }) as Fault;

export interface Outcome {
  readonly run: JudgedRun;
  /** The message of the violation, or null. */
  readonly violation: string | null;
  /** What each operation got: the body of its response, or its error. */
  readonly answers: readonly unknown[];
  /** What the services printed and what the faults did, each with its time in whole seconds. */
  readonly lines: readonly string[];
}

export interface Script {
  readonly faults?: readonly Fault[];
  /** When an operation begins. */
  readonly callsMs?: readonly number[];
  readonly durationMs?: number;
  /** The call, counted from 1, that waits for the heal if none before it has succeeded. */
  readonly lastRound?: number;
  /** They replace those of the plan. */
  readonly settings?: Plan['settings'];
}

export async function runScript(
  definition: { readonly [field: string]: unknown; check?(context: CheckContext): unknown },
  script: Script,
): Promise<Outcome> {
  const { faults = [], callsMs = [1000], durationMs = 20_000, lastRound = 0 } = script;
  let history: readonly OperationResult[] = [];
  const lines: string[] = [];
  const program = searchedProgram(
    {
      operations: { call: ({ url }: { readonly url: string }) => fetch(url, { method: 'POST' }) },
      settleMs: 0,
      ...definition,
      check(context: CheckContext) {
        ({ history } = context);
        return definition.check?.(context);
      },
    },
    'test',
    // A test with a project of its own has not made that folder.
    folder ?? new URL('.', import.meta.url),
  );
  const planned = callsMs.map((atMs, i) => {
    const op = { f: 'call', value: { round: i + 1 } };
    return { atUs: atMs * 1000, client: 1 + (i % 6), f: 'call', key: i + 1, value: i + 1, expected: null, op } as const;
  });
  const run = await inTurn(() => {
    const calm = program.plan?.(1, program.program.nodes, []) as Plan;
    const links = { ...calm.links, maxUs: 500, tailPpm: 0 };
    const settings = { ...calm.settings, lastRound, ...script.settings };
    const plan = { ...calm, links, clientLinks: links, faults, durationMs, settings, workload: { ...calm.workload, planned } };
    return simulate(program.subject, plan, { observer: lineRecorder(lines) });
  });
  return { run, violation: run.violation?.message ?? null, answers: history.map(({ value, error }) => value ?? error), lines };
}

function lineRecorder(lines: string[]): Observer {
  let clock = { now: 0 };
  const ignore = (): void => undefined;
  return {
    begin(world) {
      clock = world;
    },
    indicated: (_, indication) => void lines.push(`${Math.floor(clock.now / 1e6)} ${(indication as { readonly text: string }).text}`),
    sent: ignore,
    dropped: ignore,
    delivered: ignore,
    believed: ignore,
    fault: ignore,
    note: ignore,
  };
}
