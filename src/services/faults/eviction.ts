/** After a change, evicts the entries that read-only requests have put in a shared cache. The eviction must not affect later answers. */
import type { OperationCall } from '../experiments/index.ts';
import { hasEffect, type ServiceStep } from '../steps/index.ts';
import { hasKeys } from '../stores/index.ts';
import type { ReplayScope } from './fault.ts';
import { changeOf, changesToTry, firstDifferenceOf, type Replay, replayFault, runReference } from './replay.ts';

const scopeOf = (): ReplayScope => ({ isReferenceWrong: true });

/** Returns the cache fills: writes in which a read-only request stores a key, after a cache miss and a database read. */
function fillsIn(steps: readonly ServiceStep[], isView: (id: number) => boolean): readonly ServiceStep[] {
  return steps.filter((fill, i) => {
    if (!hasKeys(fill.peer) || !hasEffect(fill) || !isView(Number(fill.call))) return false;
    const earlier = steps.slice(0, i).filter(({ call }) => call === fill.call);
    const isOfKey = ({ accesses }: ServiceStep): boolean => accesses.some(({ name }) => fill.accesses.some((own) => own.name === name));
    const miss = earlier.findIndex((step) => step.kind === 'read' && isOfKey(step));
    return miss >= 0 && earlier.slice(miss).some(({ peer, kind }) => kind === 'read' && !hasKeys(peer));
  });
}

const isViewIn = (calls: readonly OperationCall[], id: number): boolean => calls[id - 1]?.isView === true;

export const eviction = replayFault({
  name: 'eviction',
  askedBy: ['database-restart'],
  findingKind: 'stale-cache',
  placeKind: 'eviction',
  *cases(search) {
    const reference = search.replays.requests.some(({ fillsCache }) => fillsCache) ? yield* runReference(search) : null;
    if (reference === null) return;
    const { experiment, outcome } = reference;
    const { changes } = experiment.schedule;
    const [firstFill] = fillsIn(outcome.steps, (id) => isViewIn(experiment.calls, id));
    const later = changes.filter((id) => id > Number(firstFill?.call));
    if (later.length === 0) return;
    const evicting = (at: readonly number[]): Replay => ({ ...experiment, schedule: { kind: 'replay', fault: 'eviction', changes, at } });
    const wrongId = yield* firstDifferenceOf(search, evicting(later));
    if (wrongId === undefined) return void (yield* search.attempt(evicting(later)));
    for (const id of changesToTry(search, later, wrongId)) yield* search.replays.attempt(evicting([id]), scopeOf);
  },
  async disturb({ control, contents }, calls) {
    for (const { peer, accesses } of fillsIn(control.steps, (id) => isViewIn(calls, id)))
      for (const { name } of accesses)
        await contents.editorOf?.({ store: peer, table: name, keyColumns: [], before: null, after: null })?.replace([]);
  },
  scopeOf,
  causeOf: () => 'cache not cleared',
  circumstance: ({ experiment }) => `the cache was filled before ${changeOf(experiment)?.operation}`,
  describe: ({ experiment }) => ({
    sides: ['with an empty cache', 'with the cached entry'],
    reference: 'an empty cache',
    events: [`The run is compared with a run in which the cache loses its entries after ${changeOf(experiment)?.operation}.`],
  }),
});
