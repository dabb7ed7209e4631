/** The counterexample of each violated check: its story, and its operations in order. */
import { useMemo } from 'preact/hooks';
import type { ReportCheck } from '../../../src/verdicts/report/index.ts';
import { counted } from '../../shared/format.ts';
import { everything } from '../model/lanes.ts';
import { useStore } from './state.ts';

function OneCounterexample({ check }: { readonly check: ReportCheck }) {
  const store = useStore();
  const { operations } = store.report;
  const { counterexample } = check;
  const rows = useMemo(
    () => [...(counterexample?.operations ?? [])].sort((a, b) => (operations.invoke[a] as number) - (operations.invoke[b] as number)),
    [counterexample, operations],
  );
  if (counterexample === null) return null;
  const premises = counterexample.story.slice(0, -1);
  return (
    <article aria-label={`Counterexample of ${check.check}`}>
      <h3>
        {check.check}
        {rows.length > 1 && `: ${counted(rows.length, 'operation')} that cannot all be true`}
        {rows.length > 1 && check.stats.minimal === 1 && '; without any one of them there is no contradiction'}
      </h3>
      {premises.length > 0 && (
        <ul class="story">
          {premises.map((line) => (
            <li key={line}>{line}</li>
          ))}
        </ul>
      )}
      <p class="conclusion">{counterexample.story.at(-1)}</p>
      {rows.length > 0 && <TimelineLinks rows={rows} isBrief={premises.length > 0} />}
    </article>
  );
}

/** `isBrief`: the story has told the operations already. */
function TimelineLinks({ rows, isBrief }: { readonly rows: readonly number[]; readonly isBrief: boolean }) {
  const store = useStore();
  const { operations } = store.report;
  const only = store.state.filter.only !== null && rows.every((row) => store.state.filter.only?.has(row));
  return (
    <>
      <p class="operations">
        In the timeline:
        {rows.slice(0, 500).map((row) => (
          <button key={row} type="button" class="link" title={operations.line(row)} onClick={() => goToTimeline(() => store.goTo(row))}>
            {isBrief ? `#${operations.number(row)}` : operations.line(row)}
          </button>
        ))}
      </p>
      <label class="switch">
        <input
          type="checkbox"
          checked={only}
          onChange={(event) => {
            const filter = event.currentTarget.checked ? { ...everything, only: new Set(rows) } : everything;
            store.set({ filter });
            const first = operations.begin[rows[0] as number] as number;
            const last = Math.max(...rows.map((row) => Math.min(operations.end[row] as number, store.report.meta.to)));
            const margin = Math.max((last - first) / 4, 1000);
            if (event.currentTarget.checked) store.show(first - margin, last + margin);
          }}
        />{' '}
        Show only these operations in the timeline
      </label>
    </>
  );
}

export function goToTimeline(choose: () => void): void {
  choose();
  const drawing = document.querySelector<HTMLElement>('#timeline .drawing');
  document.getElementById('timeline')?.scrollIntoView();
  drawing?.focus({ preventScroll: true });
}

export function Counterexamples() {
  const { meta } = useStore().report;
  const told = meta.checks.filter(({ counterexample }) => counterexample !== null);
  if (told.length === 0) return null;
  return (
    <section class="card" aria-labelledby="counterexample-title" id="counterexample">
      <h2 id="counterexample-title">Why this cannot be right</h2>
      {told.map((check) => (
        <OneCounterexample key={check.check} check={check} />
      ))}
    </section>
  );
}
