/** What happened last before the playhead, in words: messages, operations and faults. */
import type { JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { type Excerpt, nameOf } from '../../src/verdicts/report/index.ts';
import { classes } from '../shared/drawing.ts';

const SHOWN = 10;

interface RunEvent {
  readonly atUs: number;
  readonly where: string;
  readonly text: string;
  readonly isBad: boolean;
}

function eventsOf({ recording, marked }: Excerpt): readonly RunEvent[] {
  const name = (node: number): string => (node === 0 ? '' : nameOf(recording, node));
  const messages = recording.messages.flatMap(({ from, to, sentUs, dueUs, deliveredUs, fate, text }) => {
    if (fate === 'open' || text === '') return [];
    const isBad = fate !== 'delivered';
    const atUs = deliveredUs ?? (fate === 'lost' ? sentUs : dueUs);
    return [{ atUs, where: `${name(from)} → ${name(to)}`, text: isBad ? `✕ lost: ${text}` : text, isBad }];
  });
  const operations = recording.operations.flatMap(({ node, text, result, startUs, endUs }, i) => {
    const isBad = marked.includes(i);
    const begun = { atUs: startUs, where: name(node), text: `${isBad ? '✕ ' : ''}${text}`, isBad };
    return [
      { ...begun, text: `${begun.text} …` },
      ...(endUs === null ? [] : [{ ...begun, atUs: endUs, text: `${begun.text}: ${result}` }]),
    ];
  });
  const faults = recording.faults.flatMap(({ node, text, startUs, endUs }) => [
    { atUs: startUs, where: name(node), text: `⚡ ${text}`, isBad: true },
    ...(endUs === null || endUs === startUs ? [] : [{ atUs: endUs, where: name(node), text: `over: ${text}`, isBad: false }]),
  ]);
  return [...faults, ...messages, ...operations].sort((a, b) => a.atUs - b.atUs);
}

export function Events({
  excerpt,
  atUs,
  seek,
}: {
  readonly excerpt: Excerpt;
  readonly atUs: number;
  seek(atUs: number): void;
}): JSX.Element {
  const events = useMemo(() => eventsOf(excerpt), [excerpt]);
  const end = events.findLastIndex((event) => event.atUs <= atUs) + 1;
  const shown = events.slice(Math.max(0, end - SHOWN), end).reverse();
  return (
    <section class="panel events" aria-label="The last events, newest first">
      {shown.length === 0 && <p class="soft">Nothing has happened yet.</p>}
      {shown.map(({ atUs: us, where, text, isBad }, i) => (
        <button key={i} type="button" class={classes(isBad && 'red', us === atUs && 'now')} onClick={() => seek(us)}>
          <span class="soft">{excerpt.timed ? `${(us / 1000).toFixed(1)} ms` : `#${us / 1000}`}</span> <b>{where}</b> <code>{text}</code>
        </button>
      ))}
    </section>
  );
}
