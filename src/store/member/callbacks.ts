/** Calls into the application. */

/** An exception of one callback must not cost others their answer. It stays an uncaught exception. */
export function callSafely<A, B>(callback: (first: A, second?: B) => void, first: A, second?: B): void {
  try {
    callback(first, second);
  } catch (error) {
    process.nextTick(() => {
      throw error;
    });
  }
}
