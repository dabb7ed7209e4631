/** What the failure of a simulated service opens on: the statements and calls that matter, by request, with the faults between them. */
import { wrap } from './wrap.ts';

/** A request, or all that a process does outside requests. */
export interface ExplainedActor {
  /** `A`, `B` ... */
  readonly label: string;
  /** `POST /orders/1/checkout on api-1`, `worker-1, outside any request`. */
  readonly text: string;
  /** The response to a request, or `no answer`. Null for a process. */
  readonly result: string | null;
}

export interface ExplainedStep {
  /** `call` is an HTTP request, `crash` an error that nobody caught. */
  readonly kind: 'statement' | 'call' | 'fault' | 'crash';
  /** When it arrived, or was sent if it never did. */
  readonly atUs: number;
  /** The label of its actor. Null for a fault or a crash. */
  readonly actor: string | null;
  readonly text: string;
  /** `1 row changed`, `200 {}`, `no answer`. Null for a fault or a crash. */
  readonly result: string | null;
  /** It ended with an error, or never. */
  readonly failed: boolean;
  /** Another actor that is shown touches the same rows or keys, and one of the two writes. */
  readonly conflicts: boolean;
  /** The nodes that sent and got it. Null for a fault, a crash and a request from a client. */
  readonly link: readonly [from: string, to: string] | null;
  /** `postgres connection 2`, which counts those of the actor's node. Null for a call. */
  readonly connection: string | null;
  /** The line that sent it and then its callers, or the stack of a crash. Empty if it is not known. */
  readonly code: readonly string[];
  /** Such as that it was in flight during a fault, or was repeated. */
  readonly notes: readonly string[];
}

export interface Explanation {
  /** `sequence`: there is no crash, no race and no fault. The three after `race` need replicas. */
  readonly kind: 'crash' | 'race' | 'stale-read' | 'lost-write' | 'old-primary' | 'fault' | 'sequence';
  readonly headline: string;
  /** Of a stale read or a lost write: the replica that had not heard of a write, at the read or at its promotion. */
  readonly viewpoint?: { readonly node: string; readonly atUs: number };
  /** What `conflicts` means here. Null if no step has it. */
  readonly legend: string | null;
  readonly actors: readonly ExplainedActor[];
  /** In the order of their times. */
  readonly steps: readonly ExplainedStep[];
  /** The number of statements and calls of the run that are not among the steps. */
  readonly leftOut: number;
  /** The times between which the steps happen. */
  readonly range: readonly [fromUs: number, toUs: number];
}

function stepLines({ kind, atUs, actor, text, result, conflicts, connection, code, notes }: ExplainedStep, width: number): string[] {
  const time = `${(atUs / 1000).toFixed(1).padStart(9)} ms  `;
  const indent = ' '.repeat(time.length + 4);
  const below = (line: string): string[] => wrap(indent, line, `${indent}  `, width);
  if (actor === null)
    return [...wrap(`${time}${kind === 'crash' ? '!!' : '~~'}  `, text, indent, width), ...code.flatMap((line) => below(`at ${line}`))];
  const place = (lines: readonly string[]): string =>
    [...(lines.length === 0 ? [] : [`at ${lines.join(' < ')}`]), ...(connection === null ? [] : [connection])].join(', ');
  const places = [[place(code)], [place(code.slice(0, 1))]].find(([line = '']) => indent.length + line.length <= width) ?? [
    code[0] && `at ${code[0]}`,
    connection,
  ];
  return [
    ...wrap(`${time}${actor.padEnd(2)}${conflicts ? '*' : ' '} `, text, `${indent}  `, width),
    ...below([`-> ${result}`, ...notes.map((note) => `(${note})`)].join(' ')),
    ...places.flatMap((line) => (line ? [indent + line] : [])),
  ];
}

/** For a terminal. Only a word or a path that is longer than `width` makes a longer line. */
export function explanationLines({ headline, legend, actors, steps, leftOut }: Explanation, width: number): string[] {
  return [
    ...wrap('', headline, '', width),
    ...actors.flatMap(({ label, text, result }) => wrap(`  ${label}: `, result === null ? text : `${text} -> ${result}`, '     ', width)),
    '',
    ...steps.flatMap((step) => stepLines(step, width)),
    ...(legend === null ? [] : wrap('  * ', legend, '    ', width)),
    ...(leftOut === 0 ? [] : [`  Other statements and calls that are left out: ${leftOut}.`]),
  ];
}
