/** The head of the page, and the facts of the run: its size, and how to repeat it. */

import type { PageMeta } from '../../../src/verdicts/report/index.ts';
import { Brand } from '../../shared/brand.tsx';
import { counted, figure, showDuration } from '../../shared/format.ts';
import { keepTheme, type ThemeChoice } from '../../shared/theme.ts';
import { ThemeSwitch } from '../../shared/theme-switch.tsx';
import { Copyable } from './copyable.tsx';
import { useStore } from './state.ts';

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

export function Header({ theme, onTheme }: { readonly theme: ThemeChoice; onTheme(theme: ThemeChoice): void }) {
  const choose = (chosen: ThemeChoice): void => {
    keepTheme(chosen);
    onTheme(chosen);
  };
  return (
    <header class="top">
      <Brand page="report" />
      <ThemeSwitch theme={theme} choose={choose} />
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
        {operations > 0 && `${counted(operations, 'operation')} of ${counted(processes, 'process', 'processes')}`}
        {keys > 0 && ` on ${counted(keys, 'key')}`}
        {operations > 0 && `: ${figure(ok)} ok, ${figure(fail)} failed, ${figure(info)} of unknown outcome; `}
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
            <Copyable text={meta.rerun} />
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
