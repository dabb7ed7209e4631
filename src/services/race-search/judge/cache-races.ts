/**
 * Distinguishes two races between a writer and a recorded request that fills a cache. The usual fix for early-clear leaves late-fill.
 *
 *     early-clear   the writer clears the key before its commit, and the reader fills it with the old value in between
 *     late-fill     the reader reads the old value, and fills the key only after the writer has committed and cleared it
 */
import { intersects, nameOfFact } from '../../dependencies/index.ts';
import { faultOf } from '../../faults/index.ts';
import { hasEffect, type ServiceStep } from '../../steps/index.ts';
import { hasKeys } from '../../stores/index.ts';
import type { Objection } from './judge.ts';

export interface CacheRace extends Record<'clear' | 'fill' | 'commit', ServiceStep> {
  readonly name: 'early-clear' | 'late-fill';
}

/** Returns undefined if the objection is not a cache race. */
export function cacheRaceOf(objection: Objection): CacheRace | undefined {
  const { experiment, outcome } = objection.trial;
  if (objection.kind !== 'effects' || experiment.start === undefined || faultOf(experiment) !== undefined) return undefined;
  const reader = experiment.calls.find(({ operation }) => experiment.probes.some((probe) => probe.operation === operation));
  const [extra = [], missing = []] = [objection.difference.extra, objection.difference.missing].map((lines) =>
    lines.map(({ fact }) => fact),
  );
  const isOfCache = [...extra, ...missing].every(({ store, kind }) => hasKeys(store) || kind === 'read');
  if (reader === undefined || !isOfCache) return undefined;
  const steps = outcome.steps.filter(({ call }) => call !== undefined);
  const wrongKeys = extra.filter(({ store }) => hasKeys(store)).map(nameOfFact);
  const fills = steps.filter((step) => step.call === `${reader.id}` && hasKeys(step.peer) && hasEffect(step));
  const fill = fills.findLast(({ writes }) => intersects(writes, wrongKeys)) ?? fills.at(-1);
  const ofWriter = steps.filter(({ call }) => call !== `${reader.id}`);
  const commit = ofWriter.findLast((step) => !hasKeys(step.peer) && (step.kind === 'commit' || (step.kind !== 'call' && hasEffect(step))));
  if (fill === undefined || commit === undefined) return undefined;
  // Deleting an absent key records no write, so every cache command except a read may be the clear.
  const clears = ofWriter.filter((step) => hasKeys(step.peer) && step.kind !== 'read' && steps.indexOf(step) < steps.indexOf(fill));
  const clear = clears.findLast(({ writes }) => intersects(writes, fill.writes)) ?? clears.at(-1);
  return clear && { name: steps.indexOf(fill) < steps.indexOf(commit) ? 'early-clear' : 'late-fill', clear, fill, commit };
}
