/** The links between the two halves of the lab. */
import type { JSX } from 'preact';

/** The address of a page of the lab, by the part after `#`. */
export const addressOf = (fragment: string): string => new URL(`#${fragment}`, location.href).href;

export function Tabs({ current }: { readonly current: 'playground' | 'course' }): JSX.Element {
  return (
    <>
      <a href={addressOf('')} aria-current={current === 'playground' ? 'true' : undefined}>
        Playground
      </a>
      <a href={addressOf('course')} aria-current={current === 'course' ? 'true' : undefined}>
        Course
      </a>
    </>
  );
}
