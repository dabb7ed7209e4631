/** The counterexample of each violated check: its story, and its operations in order. */
import { useMemo } from 'preact/hooks';
import type { ReportCheck } from '../../../src/report/index.ts';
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
  const only = store.state.filter.only !== null && rows.every((row) => store.state.filter.only?.has(row));
  return (
    <article aria-label={`Counterexample of ${check.check}`}>
      <h3>
        {check.check}: {counted(rows.length, 'operation')} that cannot all be true
        {check.stats.minimal === 1 ? '; without any one of them there is no contradiction' : ''}
      </h3>
      <ol class="story">
        {counterexample.story.map((line) => (
          <li key={line}>{line}</li>
        ))}
      </ol>
      <ol class="operations" aria-label="Its operations in order">
        {rows.slice(0, 500).map((row) => (
          <li key={row}>
            <button type="button" class="link" onClick={() => goToTimeline(() => store.goTo(row))}>
              {operations.line(row)}
            </button>
          </li>
        ))}
      </ol>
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
    </article>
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
