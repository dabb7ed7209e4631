/** Reports a failed login once, in place of all the requests that rely on it. */
import { groupBy } from '../../base/core/index.ts';
import type { RecordedOperations } from './recorded.ts';

const ADVICE =
  "Check that `setup` creates the account, and that no rate limit, one-time code or value from the page's script is in the way";

/** `failures` has a sentence for each request that does not replay, by its name. */
export function describeReplayFailures(failures: ReadonlyMap<string, string>, recorded: RecordedOperations | undefined): readonly string[] {
  const lines = new Map(failures);
  const refused = [...failures.keys()].filter((name) => failures.get(name)?.includes(' no longer replays'));
  for (const [login, names] of groupBy(refused, (name) => recorded?.loginOf?.(name))) {
    if (login === undefined) continue;
    const [isSeen, first, { length }] = [refused.includes(login), names[0] as string, names];
    // A refused login may look like a success.
    const someWork = recorded?.operations.some(
      ({ name, winners }) => !winners && !names.includes(name) && recorded.loginOf?.(name) === login,
    );
    if (!isSeen && (length === 1 || someWork)) continue;
    for (const name of names) lines.delete(name);
    const text = isSeen
      ? `${failures.get(login)}. ${length === 1 ? '1 later request needs' : `${length} later requests need`} this login`
      : `${failures.get(first)}. All ${length} requests that rely on ${login} fail, so that login may have been refused`;
    lines.set(isSeen ? login : first, `${text}. ${ADVICE}`);
  }
  return [...lines.values()];
}
