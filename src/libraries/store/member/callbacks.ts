/** Calls into the application. */
import { nextTick } from '../../../base/node/real-time.ts';

/** An exception of one callback must not cost others their answer. It stays an uncaught exception. */
export function callSafely<A, B>(callback: (first: A, second?: B) => void, first: A, second?: B): void {
  try {
    callback(first, second);
  } catch (error) {
    nextTick(() => {
      throw error;
    });
  }
}
