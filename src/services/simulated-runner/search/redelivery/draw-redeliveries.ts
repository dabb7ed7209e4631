/** Adds repetitions of requests to the plan of a seed. They have random numbers of their own, so the rest of the plan stays as it is. */
import { Random } from '../../../../base/core/index.ts';
import type { Plan } from '../../../../simulator/index.ts';
import { type PlannedRedelivery, REQUEST_SLOTS } from '../../run/redelivery/planned-redelivery.ts';
import { withSettings } from '../../run/settings.ts';

/** The share of the requests that is repeated, by seed. A repetition can also mend what a fault has lost, so some seeds have none. */
const RATES_PPM = [0, 500_000, 200_000, 700_000];
const MOMENTS: readonly PlannedRedelivery['when'][] = ['together', 'together', 'after-response', 'after-operation', 'at-end'];
const DELAYS_MS = [0, 0, 100, 1000, 5000];
/** Of the requests that are repeated, so many come a third time. */
const THIRD_DELIVERY_PPM = 150_000;

/** `atLeastOnce` is that of the definition. */
export function drawRedeliveries(plan: Plan, atLeastOnce: readonly string[]): Plan {
  const ratePpm = RATES_PPM[plan.seed % RATES_PPM.length] ?? 0;
  if (atLeastOnce.length === 0 || ratePpm === 0) return plan;
  const random = new Random(plan.seed, 'redelivery');
  const redeliveries: PlannedRedelivery[] = [];
  const draw = (id: number, request: number, moments: typeof MOMENTS): void => {
    const when = random.pick(moments);
    const instance = random.below(2);
    redeliveries.push({ id, request, when, instance, ...(when === 'after-operation' && { delayMs: random.pick(DELAYS_MS) }) });
  };
  for (const { op, value: id } of plan.workload.planned ?? []) {
    if (!atLeastOnce.includes((op as { readonly f: string }).f)) continue;
    for (let request = 0; request < REQUEST_SLOTS; request++) {
      if (!random.chance(ratePpm)) continue;
      draw(id, request, MOMENTS);
      if (random.chance(THIRD_DELIVERY_PPM)) draw(id, request, ['after-operation', 'at-end']);
    }
  }
  return withSettings(plan, { redeliveries });
}
