/** The head of the page, and the facts of the run: its size, and how to repeat it. */
import { useState } from 'preact/hooks';
import type { PageMeta } from '../../../src/report/index.ts';
import { Brand } from '../../shared/brand.tsx';
import { counted, figure, showDuration } from '../../shared/format.ts';
import { keepTheme } from '../../shared/theme.ts';
import { ThemeSwitch } from '../../shared/theme-switch.tsx';
import { useStore, type ViewState } from './state.ts';

/** Where the clipboard is denied, the text is at least marked, ready to be copied by hand. */
async function copied(text: string, element: HTMLElement | null): Promise<boolean> {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    if (element !== null) getSelection()?.selectAllChildren(element);
    return document.execCommand('copy');
  }
}

function Rerun({ command }: { readonly command: string }) {
  const [said, setSaid] = useState('');
  return (
    <span class="rerun">
      <code id="rerun-command">{command}</code>
      <button
        type="button"
        onClick={() => {
          void copied(command, document.getElementById('rerun-command')).then((done) =>
            setSaid(done ? 'Copied' : 'Marked: copy it with Ctrl+C'),
          );
        }}
      >
        Copy
      </button>
      <output>{said}</output>
    </span>
  );
}

function Pairs({ title, pairs }: { readonly title: string; readonly pairs: PageMeta['versions'] }) {
  if (pairs.length === 0) return null;
  return (
    <div>
      <h3>{title}</h3>
      <dl>
        {pairs.map(([name, value]) => (
          <div key={name}>
            <dt>{name}</dt>
            <dd>{value}</dd>
          </div>
        ))}
      </dl>
    </div>
  );
}

export function Header() {
  const store = useStore();
  const choose = (theme: ViewState['theme']): void => {
    keepTheme(theme);
    store.set({ theme });
  };
  return (
    <header class="top">
      <Brand page="report" />
      <ThemeSwitch theme={store.state.theme} choose={choose} />
    </header>
  );
}

export function Facts() {
  const { meta } = useStore().report;
  const { operations, ok, fail, info, processes, keys } = meta.counts;
  return (
    <section class="card" aria-labelledby="run-title" id="run">
      <h2 id="run-title">The run</h2>
      <p>
        {operations === 0 ? 'No operations' : `${counted(operations, 'operation')} of ${counted(processes, 'process', 'processes')}`}
        {keys > 0 && ` on ${counted(keys, 'key')}`}
        {operations > 0 && `: ${figure(ok)} ok, ${figure(fail)} failed, ${figure(info)} of unknown outcome`};{' '}
        {counted(meta.faults.length, 'fault')}
        {meta.timed && meta.excerpt.runUs > 1 && `; ${showDuration(meta.excerpt.runUs / 1000)} long`}.
      </p>
      {meta.leftOut.map((sentence) => (
        <p key={sentence} class="warning">
          ⚠ {sentence}
        </p>
      ))}
      <dl class="facts">
        <div>
          <dt>seed</dt>
          <dd>{meta.seed ?? 'none'}</dd>
        </div>
        <div>
          <dt>again</dt>
          <dd>
            <Rerun command={meta.rerun} />
          </dd>
        </div>
      </dl>
      <details>
        <summary>Versions, environment{meta.scenario === null ? '' : ', scenario'}</summary>
        <div class="columns">
          <Pairs title="Versions" pairs={meta.versions} />
          <Pairs title="Environment" pairs={meta.environment} />
        </div>
        {meta.scenario !== null && (
          <>
            <h3>Scenario</h3>
            {/* biome-ignore lint/a11y/noNoninteractiveTabindex: what scrolls must be reachable by keys */}
            <pre class="scrolling" tabIndex={0}>
              {meta.scenario}
            </pre>
          </>
        )}
      </details>
    </section>
  );
}
