/** The client of a system whose operations are functions that share one deadline. */
import { type Functions, perform } from './completion.ts';
import type { Deadline } from './patience.ts';
import type { SystemClient } from './system.ts';

/** Each operation restarts `deadline`, with its own timeout if it has one. */
export function deadlineClient(functions: Functions, deadline: Deadline, close: () => Promise<void> | void): SystemClient {
  return {
    invoke(operation, ownTimeoutMs) {
      deadline.begin(ownTimeoutMs);
      return perform(functions, operation);
    },
    close: async () => close(),
  };
}
