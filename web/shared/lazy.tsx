/** Parts of a page that are loaded when they are first needed. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { shortened } from './drawing.ts';

export interface LazyProps<T> {
  load(): Promise<T>;
  /** When it changes, `load` is called again, and what was loaded before stays until then. */
  readonly of?: unknown;
  children(loaded: T): ComponentChildren;
}

export function Lazy<T>({ load, of, children }: LazyProps<T>): JSX.Element | null {
  const [state, setState] = useState<{ readonly loaded: T } | { readonly error: unknown } | null>(null);
  useEffect(() => {
    let isWanted = true;
    load().then(
      (loaded) => isWanted && setState({ loaded }),
      (error: unknown) => isWanted && setState({ error }),
    );
    return () => {
      isWanted = false;
    };
  }, [of]);
  if (state === null) return null;
  if ('loaded' in state) return <>{children(state.loaded)}</>;
  return (
    <p class="failure red" role="alert">
      This page could not be loaded ({shortened(String(state.error), 200)}). Check that the lab still runs, and reload.
    </p>
  );
}
