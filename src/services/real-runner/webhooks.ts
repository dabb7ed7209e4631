/** Adds the recorded webhooks to the operations of `atLeastOnce`, and says which requests were taken for webhooks. */
import { groupBy } from '../../base/core/index.ts';
import type { RecordedOperations } from '../experiments/index.ts';
import { repeatsWebhooks } from '../faults/index.ts';
import { listed } from './limits.ts';

export function withWebhooks(
  named: readonly string[],
  recorded: RecordedOperations | undefined,
  faults: readonly string[],
): Record<'atLeastOnce' | 'notes', readonly string[]> {
  const webhooks = recorded?.operations.filter(({ webhook }) => webhook && repeatsWebhooks(faults)) ?? [];
  const notes = Array.from(
    groupBy(webhooks, ({ request, webhook }) => `${request} was taken for a webhook because of ${webhook?.sign}`),
    ([route, events]) => `${route}, so its events may come twice and in another order (${listed(events.map(({ name }) => name))})`,
  );
  return { atLeastOnce: [...new Set([...named, ...webhooks.map(({ name }) => name)])], notes };
}
