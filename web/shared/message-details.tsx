import { shortened } from './drawing.ts';

const LONGEST_DETAILS = 4000;

/** The further lines of a violation's message, below its headline. */
export function MessageDetails({ text }: { readonly text: string | null }) {
  return text === null ? null : (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, which has to work with a keyboard
    <pre class="message-details" tabIndex={0}>
      {shortened(text, LONGEST_DETAILS)}
    </pre>
  );
}
