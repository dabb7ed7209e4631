/** The further lines of the message of a violation, such as a diff, below its headline. */
import { shortened } from './drawing.ts';

const LONGEST_DETAILS = 4000;

export function MessageDetails({ text }: { readonly text: string | null }) {
  return text === null ? null : (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: it scrolls, which has to work with a keyboard
    <pre class="message-details" tabIndex={0}>
      {shortened(text, LONGEST_DETAILS)}
    </pre>
  );
}
