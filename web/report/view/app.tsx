/** The whole page: one store, the views below each other, in the order in which one asks. */

import { Fragment } from 'preact';
import { useMemo } from 'preact/hooks';
import type { PageMeta } from '../../../src/verdicts/report/index.ts';
import type { Theme } from '../../shared/palette.ts';
import { useTheme } from '../../shared/theme.ts';
import { Beliefs } from './beliefs.tsx';
import { Charts } from './charts.tsx';
import { Checks } from './checks.tsx';
import { Counterexamples } from './counterexample.tsx';
import { Facts, Header } from './header.tsx';
import { Logs } from './logs.tsx';
import { Opening } from './opening.tsx';
import { OperationsTable } from './operations-table.tsx';
import { SectionLinks } from './section-links.tsx';
import { type Store, StoreContext, useStore } from './state.ts';
import { Timeline } from './timeline.tsx';

/** Fewer operations make no curve. */
const CHARTED_OPERATIONS = 20;

/** The sections that have something to show. */
// biome-ignore-start lint/correctness/useJsxKeyInIterable: the page gives each view its key
export function partsOf({ checks, count, beliefs, logs, notes }: PageMeta, theme: Theme) {
  const all = [
    ['counterexample', 'Why', checks.some(({ counterexample }) => counterexample !== null) && <Counterexamples />],
    ['run', 'The run', <Facts />],
    ['checks', 'Checks', checks.length > 0 && <Checks />],
    ['timeline', 'Timeline', count > 0 && <Timeline theme={theme} />],
    ['charts', 'Latency and rate', count >= CHARTED_OPERATIONS && <Charts theme={theme} />],
    ['beliefs', 'Beliefs', beliefs.length > 0 && <Beliefs theme={theme} />],
    ['logs', 'Logs', logs.length + notes.length > 0 && <Logs />],
    ['operations', 'Operations', count > 0 && <OperationsTable />],
  ] as const;
  return all.filter(([, , view]) => view !== false);
}
// biome-ignore-end lint/correctness/useJsxKeyInIterable: see above

function Page() {
  const store = useStore();
  const theme = useTheme(store.state.theme);
  const { meta } = store.report;
  const parts = partsOf(meta, theme);
  const opening = useMemo(() => <Opening meta={meta} />, [meta]);
  return (
    <>
      <Header theme={store.state.theme} onTheme={(chosen) => store.set({ theme: chosen })} />
      <main>
        {opening}
        <SectionLinks links={parts.map(([id, name]) => [id, name])} />
        {parts.map(([id, , view]) => (
          <Fragment key={id}>{view}</Fragment>
        ))}
      </main>
      <footer>Made by Lightcone {report(store)}. This file holds everything that it shows and asks the network for nothing.</footer>
    </>
  );
}

const report = (store: Store): string => store.report.meta.versions.find(([name]) => name === 'lightcone')?.[1] ?? '';

export function App({ store }: { readonly store: Store }) {
  return (
    <StoreContext.Provider value={store}>
      <Page />
    </StoreContext.Provider>
  );
}
