/** Explains a run without faults in which no operation succeeded. That is a mistake of the definition, not a bug of the service. */
import type { RunResult, Subject } from '../../simulation/index.ts';
import { NONE, OK } from '../../trace/index.ts';
import type { Complaints } from '../run/complaints.ts';

/** Why a run in which nothing happens to the nodes shows that its clients get nowhere; null where they do. */
export function whyNothing({ model }: Subject, { violation, history }: RunResult, complaints: Complaints): string | null {
  const { f, functions, status, code, codes } = history;
  const isOwn = model === null;
  const tries = [...f.keys()].filter((row) => isOwn || functions[f[row] as number] === 'write');
  // A check that fails although nothing was acknowledged says nothing about the service.
  if ((violation !== null && violation.invariant !== 'check') || tries.length === 0 || tries.some((row) => status[row] === OK)) return null;
  const [first = 0] = tries;
  const got = codes?.[code?.[first] ?? NONE] ?? 'no answer';
  const name = functions[f[first] as number];
  const isAnswered = got.startsWith('HTTP_') || isOwn;
  const question = isAnswered ? `does \`${name}\` ask for what the service offers?` : 'does the service listen on process.env.PORT?';
  const failed = complaints.describeFailedConnections();
  const what =
    failed === null ? question : complaints.missesKnownServer() ? `${failed}.` : `${failed}. If that does not matter, ${question}`;
  const complaint = complaints.last;
  const none = isOwn ? `no operation was acknowledged; ${name} ended` : 'no write was acknowledged, but ended';
  return `${none} with ${got}: ${what}${complaint === null ? '' : ` It printed: ${complaint}`}`;
}
