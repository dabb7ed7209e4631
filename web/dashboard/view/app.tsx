/** The status page: every cluster at a glance, the alerts, and then each cluster in detail. */
import { useEffect, useMemo, useState } from 'preact/hooks';
import { Brand } from '../../shared/brand.tsx';
import { markPainted } from '../../shared/painted.ts';
import { keepTheme, keptTheme, type ThemeChoice, useTheme } from '../../shared/theme.ts';
import { ThemeSwitch } from '../../shared/theme-switch.tsx';
import { headline, marks, toneOf } from '../model/status.ts';
import { clockIn } from '../model/time.ts';
import { ClusterCard } from './cluster.tsx';
import { useWatch } from './connection.ts';
import { PeriodControls, usePeriod } from './controls.tsx';
import { Legend } from './picture.tsx';
import { Alerts, Tiles } from './triage.tsx';

export function App() {
  const [chosen, setChosen] = useState(keptTheme);
  const theme = useTheme(chosen);
  const [period, setPeriod] = usePeriod();
  const clock = useMemo(() => clockIn(period.zone), [period.zone]);
  // The clusters whose history is shown: at first the worst one.
  const [opened, setOpened] = useState<readonly string[] | null>(null);
  const query = new URLSearchParams([['minutes', String(period.minutes)], ...(opened ?? []).map((name) => ['history', name])]);
  const { watch, isLost } = useWatch(query.toString());
  const { tone, text } = headline(watch?.clusters ?? [], isLost);
  const choose = (next: ThemeChoice): void => {
    keepTheme(next);
    setChosen(next);
  };
  const toggle = (name: string): void =>
    setOpened(opened?.includes(name) ? opened.filter((each) => each !== name) : [...(opened ?? []), name]);
  useEffect(() => {
    document.title = `${marks[tone]} ${text} Lightcone watch`;
    if (opened === null && watch?.clusters[0] !== undefined) setOpened([watch.clusters[0].cluster]);
    if (watch !== null && document.documentElement.dataset.painted === undefined) markPainted();
  });
  const shown = watch ?? { clusters: [], alerts: [], nowMs: 0 };
  return (
    <>
      <header>
        <div class="top">
          <h1>
            <Brand page="watch" />
          </h1>
          <PeriodControls period={period} choose={setPeriod} />
          <ThemeSwitch theme={chosen} choose={choose} />
        </div>
        <output class={`headline tone-${tone}`}>{text}</output>
        {watch !== null && (
          <p class={isLost ? 'warning' : 'hint'}>
            {isLost ? 'The present state is unknown. Everything below is from' : 'Updated'}{' '}
            {clock.moment(watch.nowMs, isLost ? Date.now() : watch.nowMs)} ({clock.zone})
          </p>
        )}
      </header>
      <Tiles watch={shown} isLost={isLost} />
      <main>
        {watch !== null && <Alerts watch={watch} isLost={isLost} clock={clock} />}
        {shown.clusters.map((cluster) => (
          <ClusterCard
            key={cluster.cluster}
            cluster={cluster}
            tone={toneOf(cluster, isLost)}
            axis={{ clock, theme, fromMs: shown.nowMs - 60_000 * period.minutes, toMs: shown.nowMs }}
            isOpen={opened?.includes(cluster.cluster) === true}
            toggle={() => toggle(cluster.cluster)}
          />
        ))}
      </main>
      <footer>
        <Legend />
      </footer>
    </>
  );
}
