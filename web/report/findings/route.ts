/** The address names what is shown, so links, reloading and the back button work: `#finding-2`, or `#finding-2-logs` for a section. */
import { useEffect, useState } from 'preact/hooks';

export interface Route {
  /** Null for the list. */
  readonly index: number | null;
  /** The id of a section, or empty. */
  readonly section: string;
}

export const LIST_ID = 'all';
export const idOf = (index: number): string => `finding-${index + 1}`;
export const linkTo = (index: number): string => `#${idOf(index)}`;

export function useRoute(findingCount: number): Route {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const update = (): void => setHash(location.hash);
    update();
    addEventListener('hashchange', update);
    return () => removeEventListener('hashchange', update);
  }, []);
  const id = hash.slice(1);
  const number = Number(/^finding-([1-9]\d*)/.exec(id)?.[1]);
  const index = number <= findingCount ? number - 1 : null;
  return { index, section: id === (index === null ? LIST_ID : idOf(index)) ? '' : id };
}
