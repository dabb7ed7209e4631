/** Shows the error of a view that cannot be drawn, instead of an empty page. */
import type { ComponentChildren, JSX } from 'preact';
import { useErrorBoundary } from 'preact/hooks';
import { shortened } from './drawing.ts';

export function Boundary({ children }: { readonly children: ComponentChildren }): JSX.Element {
  const [error] = useErrorBoundary();
  if (error === undefined) return <>{children}</>;
  return (
    <main class="panel insight failure">
      <h1 class="headline red">This run cannot be drawn.</h1>
      <p>{shortened(String(error), 400)}</p>
      <p class="soft">Reload the page. If the error stays, please report it with the run.</p>
    </main>
  );
}
