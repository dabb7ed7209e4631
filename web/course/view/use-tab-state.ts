/** State that lasts as long as the tab: through reloads and visits to other pages. Without storage it lasts until a reload. */
import { useState } from 'preact/hooks';

const inMemory = new Map<string, unknown>();

function stored(key: string): unknown {
  try {
    return JSON.parse(sessionStorage.getItem(key) ?? 'null');
  } catch {
    return null;
  }
}

export function useTabState<T>(name: string, initial: () => T): readonly [T, (value: T) => void] {
  const key = `lightcone-course-${name}`;
  const [value, setValue] = useState(() => (inMemory.get(key) ?? stored(key) ?? initial()) as T);
  const keep = (next: T): void => {
    setValue(next);
    inMemory.set(key, next);
    try {
      sessionStorage.setItem(key, JSON.stringify(next));
    } catch {
      // The storage is full or switched off, and the copy in memory has to do.
    }
  };
  return [value, keep];
}
