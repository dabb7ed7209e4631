/** The name of the product with its sign, a past and a future light cone. */
import type { JSX } from 'preact';

export function Brand({ page }: { readonly page: string }): JSX.Element {
  return (
    <span class="brand">
      <svg viewBox="0 0 28 20" aria-hidden="true">
        <path class="past" d="M1 1l13 9-13 9z" />
        <path class="future" d="M27 1l-13 9 13 9" />
      </svg>
      Lightcone <span class="soft">{page}</span>
    </span>
  );
}
