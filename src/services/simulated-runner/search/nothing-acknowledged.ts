/** Explains a run without faults in which no operation succeeded. That is mostly a mistake of the definition, and not a bug of the service. */

import type { RunResult, Subject } from '../../../simulator/index.ts';
import { statusOfCode } from '../../wire/index.ts';
import type { Complaints } from '../run/complaints.ts';
import { factsOf } from '../run/violations.ts';
import { endingsOf } from './endings.ts';

/** A client of gRPC makes this status itself if it cannot connect. */
const UNREACHED = 'GRPC_UNAVAILABLE';

const isServerError = (code: string | null): boolean =>
  (statusOfCode(code) ?? 0) >= 500 && code !== UNREACHED && code !== 'GRPC_UNIMPLEMENTED';

/** Why a run in which nothing happens to the nodes shows that its clients get nowhere; null where they do. */
export function whyNothing({ model }: Subject, run: RunResult, complaints: Complaints): string | null {
  // A deadlock is judged at the end of a run, which is then complete.
  const violation = run.violation?.invariant === 'deadlock' ? null : run.violation;
  const isOwn = model === null;
  const tries = endingsOf(run).filter(({ operation }) => isOwn || operation === 'write');
  const [{ operation: name, code: got = null } = {}] = tries;
  if ((violation !== null && violation.invariant !== 'check') || got === null || tries.some(({ code }) => code === null)) return null;
  const failed = complaints.describeFailedConnections();
  // The operations reached a service that lacks no server and is broken, as after a bug in its start, and `check` says how.
  if (violation !== null && failed === null && tries.every(({ code }) => isServerError(code))) return null;
  const isAnswered = (statusOfCode(got) !== null && got !== UNREACHED) || isOwn;
  const question = isAnswered ? `does \`${name}\` ask for what the service offers?` : 'does the service listen on process.env.PORT?';
  const what =
    failed === null ? question : complaints.missesKnownServer() ? `${failed}.` : `${failed}. If that does not matter, ${question}`;
  const complaint = complaints.last;
  const none = isOwn ? `no operation was acknowledged; ${name} ended` : 'no write was acknowledged, but ended';
  const printed = complaint === null ? '' : ` It printed: ${complaint}`;
  // That may only follow from the missing operations, so it is no verdict.
  const checked = violation === null ? '' : ` (\`check\` failed too: ${factsOf(violation).text})`;
  return `${none} with ${got}: ${what}${printed}${checked}`;
}
