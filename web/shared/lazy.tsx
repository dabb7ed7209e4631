/** Parts of a page that are loaded when they are first needed. */
import type { ComponentChildren, JSX } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { shortened } from './drawing.ts';

export interface LazyProps<T> {
  /** Called once. To load something else, give the element another `key`. */
  load(): Promise<T>;
  children(loaded: T): ComponentChildren;
}

export function Lazy<T>({ load, children }: LazyProps<T>): JSX.Element | null {
  const [state, setState] = useState<{ readonly loaded: T } | { readonly error: unknown } | null>(null);
  useEffect(() => {
    load().then(
      (loaded) => setState({ loaded }),
      (error: unknown) => setState({ error }),
    );
  }, []);
  if (state === null) return null;
  if ('loaded' in state) return <>{children(state.loaded)}</>;
  return (
    <p class="failure red" role="alert">
      This page could not be loaded ({shortened(String(state.error), 200)}). Check that the lab still runs, and reload.
    </p>
  );
}
