/** A result as the figures need it, and as `results.json` keeps it: judged, and without the folders of a machine. */
import type { Bug } from './catalog.ts';
import { isFound, type Part, rightFinding } from './outcome.ts';
import type { Result } from './saved.ts';

export interface Summary extends Pick<Result, 'verdict' | 'count' | 'cpuSeconds' | 'limit' | 'commit' | 'service'> {
  /** It shows the bug, for the right reason. */
  readonly isFound: boolean;
  readonly text: string;
  /** Of a stress test: the search by the simulator that it is compared with. */
  readonly beside?: Pick<Summary, 'isFound' | 'cpuSeconds' | 'commit'>;
}

export type Summaries = { readonly [part in Part]?: Summary };

const MESSAGE_CHARACTERS = 160;

/** On one line, without the folders of this machine, and as plain text in a Markdown table. */
function quote(message: string): string {
  const line = message.replace(/(?:file:\/\/)?(?<![\w:/])(?:\/[\w.@+-]+){2,}\//g, '').replace(/[\s|`]+/g, ' ');
  return `\`${line.trim().slice(0, MESSAGE_CHARACTERS)}\``;
}

export function describeResult(bug: Bug, part: Part, result: Omit<Result, 'service'>): string {
  const { verdict, message, count, cpuSeconds, findings = [] } = result;
  const effort = `${count} ${part === 'stress' ? 'operation' : 'seed'}${count === 1 ? '' : 's'}, ${cpuSeconds.toFixed(1)} CPU s`;
  const right = rightFinding(bug, result);
  if (right !== undefined) return `found (${effort}): ${quote(right.name)}`;
  // They may be flaws that nobody has reported to the package, so they are only counted.
  if (findings.length > 0) return `other findings (${effort}): ${findings.length}`;
  if (verdict === 'unknown') return `unknown (${effort}): ${quote(message)}`;
  if (part === 'fixed') return verdict === 'pass' ? `passes (${effort})` : `FAILS (${effort}): ${quote(message)}`;
  if (verdict === 'pass') return `not found (${effort})`;
  return part !== 'without-check' && isFound(bug, result) ? `found (${effort})` : `another violation (${effort}): ${quote(message)}`;
}

function summarizePart(bug: Bug, part: Part, result: Result): Summary {
  const { verdict, count, cpuSeconds, limit, commit, service } = result;
  const showsBug = part === 'without-check' ? rightFinding(bug, result) !== undefined : isFound(bug, result);
  return { verdict, isFound: showsBug, text: describeResult(bug, part, result), count, cpuSeconds, limit, commit, service };
}

/** A stress test counts only beside a result of the part `affected`. */
export function summarize(bug: Bug, results: { readonly [part in Part]?: Result | undefined }): Summaries {
  const summaries: { [part in Part]?: Summary } = {};
  for (const part of ['affected', 'without-check', 'fixed'] as const) {
    const result = results[part];
    if (result !== undefined) summaries[part] = summarizePart(bug, part, result);
  }
  const { affected } = summaries;
  if (affected === undefined || results.stress === undefined) return summaries;
  const beside = { isFound: affected.isFound, cpuSeconds: affected.cpuSeconds, commit: affected.commit };
  return { ...summaries, stress: { ...summarizePart(bug, 'stress', results.stress), beside } };
}
