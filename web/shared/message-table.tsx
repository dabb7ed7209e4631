/** Messages as a table: when each arrived or was lost, between whom, and its text. */
import type { JSX } from 'preact';
import { nameOf, type RecordedMessage, type Recording } from '../../src/verdicts/report/index.ts';
import './message-table.css';

const fates = { delivered: '', lost: '✕ lost: ', unheard: '✕ receiver down: ', open: 'under way: ' } as const;
const ms = (us: number): string => `${(us / 1000).toFixed(1)} ms`;

export function MessageTable({
  recording,
  messages,
}: {
  readonly recording: Recording;
  readonly messages: readonly RecordedMessage[];
}): JSX.Element {
  return (
    // biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reachable by keys
    <section class="messages" tabIndex={0} aria-label="Messages">
      <table>
        <thead>
          <tr>
            {['sent', 'arrived', 'link', 'message'].map((name) => (
              <th key={name} scope="col">
                {name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {messages.map(({ from, to, sentUs, deliveredUs, fate, text }, i) => (
            <tr key={i}>
              <td>{ms(sentUs)}</td>
              <td>{deliveredUs === null ? '–' : ms(deliveredUs)}</td>
              <td>
                {nameOf(recording, from)} → {nameOf(recording, to)}
              </td>
              <td>
                <span class={fate === 'open' ? 'soft' : 'red'}>{fates[fate]}</span>
                {text}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </section>
  );
}
