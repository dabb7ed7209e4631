/** A placement of replicas by region, and how long customers wait for a write. */
import type { JSX } from 'preact';
import { classes } from '../../shared/drawing.ts';
import type { Layout } from './layout.ts';

/** The time that fills a bar. */
const SCALE_MS = 600;

function Regions({ replicas, lost, leader }: Pick<Layout, 'replicas' | 'lost' | 'leader'>): JSX.Element {
  return (
    <ol class="regions">
      {replicas.map(([region, count]) => (
        <li key={region} class={classes(region === lost && 'lost', count === 0 && 'empty')}>
          <span class="replicas" aria-hidden="true">
            {Array.from({ length: count }, (_, i) => (
              <i key={i} class={classes(region === leader && i === 0 && 'leads')} />
            ))}
          </span>
          <b>{region}</b>
          <span class={region === lost ? 'red' : 'soft'}>
            {region === lost ? 'lost' : region === leader ? `${count}, leads` : count === 0 ? 'none' : count}
          </span>
        </li>
      ))}
    </ol>
  );
}

export function LayoutView({ layout, finding }: { readonly layout: Layout; readonly finding: JSX.Element | null }): JSX.Element {
  const isGraded = finding !== null;
  const { replicas, lost, leader, writeMs, limitMs } = layout;
  const percent = (ms: number): string => `${Math.min(100, (100 * ms) / SCALE_MS)}%`;
  return (
    <section class="panel picture layout" aria-label="The layout">
      <h2 class="eyebrow">{lost === null ? 'Replicas, from west to east' : `Replicas, without ${lost}`}</h2>
      <Regions replicas={replicas} lost={lost} leader={isGraded ? leader : null} />
      <h2 class="eyebrow">The median time of a transfer, and its limit</h2>
      <ol class="waits">
        {writeMs.map(([city, ms]) => (
          <li key={city}>
            <span>{city}</span>
            <span class="bar" aria-hidden="true">
              {isGraded && Number.isFinite(ms) && <i class={classes(ms > limitMs && 'over')} style={{ width: percent(ms) }} />}
              <u style={{ left: percent(limitMs) }} />
            </span>
            {isGraded ? (
              <span class={`verdict ${ms > limitMs ? 'violation' : 'pass'}`}>{Number.isFinite(ms) ? `${Math.round(ms)} ms` : 'stops'}</span>
            ) : (
              <span class="soft">not tested</span>
            )}
          </li>
        ))}
      </ol>
      {finding}
    </section>
  );
}
