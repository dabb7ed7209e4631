/** The page of a search: the list of its findings, or one of them. */
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { FindingsPage } from '../../../src/verdicts/report/index.ts';
import { keptTheme, useTheme } from '../../shared/theme.ts';
import { Header } from '../view/header.tsx';
import type { Store } from '../view/state.ts';
import { FindingView } from './finding.tsx';
import { FindingList } from './finding-list.tsx';
import { idOf, LIST_ID, linkTo, useRoute } from './route.ts';
import { SearchSections } from './search-sections.tsx';
import './findings.css';

/** Moves the focus as a browser does between pages: to the heading, or back to the row of the finding that was left. */
function useFocus(index: number | null, section: string): void {
  const previous = useRef(index);
  useLayoutEffect(() => {
    const left = previous.current;
    previous.current = index;
    const target = section === '' ? null : document.getElementById(section);
    if (target !== null) {
      target.tabIndex = -1;
      target.scrollIntoView();
      target.focus({ preventScroll: true });
    } else if (index === null && left !== null) document.querySelector<HTMLElement>(`a[href="${linkTo(left)}"]`)?.focus();
    else if (index !== left) {
      scrollTo({ top: 0, behavior: 'instant' });
      document.querySelector('h1')?.focus({ preventScroll: true });
    }
  }, [index, section]);
}

function Pager({ index, count }: { readonly index: number; readonly count: number }) {
  return (
    <p class="pager">
      <a href={`#${LIST_ID}`}>← All findings</a>
      <span class="soft">
        {index + 1} of {count}
      </span>
      {index > 0 && <a href={linkTo(index - 1)}>Previous</a>}
      {index + 1 < count && <a href={linkTo(index + 1)}>Next</a>}
    </p>
  );
}

/** `runs` has an entry for each finding. */
export function FindingsApp({ page, runs }: { readonly page: FindingsPage; readonly runs: readonly (Store | null)[] }) {
  const { findings, review } = page;
  const [choice, setChoice] = useState(keptTheme);
  const theme = useTheme(choice);
  const route = useRoute(findings.length);
  const hasList = findings.length !== 1 || review.length > 0;
  const index = hasList ? route.index : 0;
  useFocus(index, route.section);
  return (
    <>
      <Header theme={choice} onTheme={setChoice} />
      <main class="findings">
        {hasList && index !== null && <Pager index={index} count={findings.length} />}
        <div id={LIST_ID} hidden={index !== null}>
          {index === null && <FindingList page={page} />}
        </div>
        {findings.map((finding, i) => (
          <div key={i} id={idOf(i)} hidden={i !== index}>
            {i === index && <FindingView finding={finding} run={runs[i] ?? null} id={idOf(i)} theme={theme} />}
          </div>
        ))}
        {(index === null || !hasList) && <SearchSections page={page} />}
      </main>
      <footer>Made by Lightcone. This file holds everything that it shows and asks the network for nothing.</footer>
    </>
  );
}
