/** State that is kept in the browser's history entry, so that it outlasts a reload, and Back from another page. */
import { type Dispatch, type StateUpdater, useLayoutEffect, useState } from 'preact/hooks';

export function useKeptState<T>(name: string, initial: () => T): readonly [T, Dispatch<StateUpdater<T>>] {
  const [value, setValue] = useState<T>(() => history.state?.[name] ?? initial());
  useLayoutEffect(() => {
    try {
      history.replaceState({ ...history.state, [name]: value }, '');
    } catch {
      // Browsers limit how often a page may do this. The page goes on, and the next change is kept again.
    }
  }, [value]);
  return [value, setValue];
}
