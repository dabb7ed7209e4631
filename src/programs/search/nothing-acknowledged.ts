/** Explains a run without faults in which no operation succeeded. That is mostly a mistake of the definition, and not a bug of the service. */

import type { RunResult, Subject } from '../../simulation/index.ts';
import { NONE, OK } from '../../trace/index.ts';
import { statusOfCode } from '../../traffic/index.ts';
import type { Complaints } from '../run/complaints.ts';

/** A client of gRPC makes this status itself if it cannot connect. */
const UNREACHED = 'GRPC_UNAVAILABLE';

const isServerError = (code: string): boolean => (statusOfCode(code) ?? 0) >= 500 && code !== UNREACHED && code !== 'GRPC_UNIMPLEMENTED';

/** Why a run in which nothing happens to the nodes shows that its clients get nowhere; null where they do. */
export function whyNothing({ model }: Subject, { violation, history }: RunResult, complaints: Complaints): string | null {
  const { f, functions, status, code, codes } = history;
  const isOwn = model === null;
  const tries = [...f.keys()].filter((row) => isOwn || functions[f[row] as number] === 'write');
  if ((violation !== null && violation.invariant !== 'check') || tries.length === 0 || tries.some((row) => status[row] === OK)) return null;
  const [first = 0] = tries;
  const codeOf = (row: number): string => codes?.[code?.[row] ?? NONE] ?? 'no answer';
  const failed = complaints.describeFailedConnections();
  // The operations reached a service that lacks no server and is broken, as after a bug in its start, and `check` says how.
  if (violation !== null && failed === null && tries.every((row) => isServerError(codeOf(row)))) return null;
  const got = codeOf(first);
  const name = functions[f[first] as number];
  const isAnswered = (statusOfCode(got) !== null && got !== UNREACHED) || isOwn;
  const question = isAnswered ? `does \`${name}\` ask for what the service offers?` : 'does the service listen on process.env.PORT?';
  const what =
    failed === null ? question : complaints.missesKnownServer() ? `${failed}.` : `${failed}. If that does not matter, ${question}`;
  const complaint = complaints.last;
  const none = isOwn ? `no operation was acknowledged; ${name} ended` : 'no write was acknowledged, but ended';
  const printed = complaint === null ? '' : ` It printed: ${complaint}`;
  // That may only follow from the missing operations, so it is no verdict.
  const checked = violation === null ? '' : ` (\`check\` failed too: ${violation.message.replace(/^check: /, '')})`;
  return `${none} with ${got}: ${what}${printed}${checked}`;
}
