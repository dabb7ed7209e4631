import { expect, it } from 'vitest';
import { splitHeadline } from './shared/caption.ts';
import { type Box, placeOf } from './shared/text-places.ts';

it('the text of a later step never stands left of that of an earlier one', () => {
  const layout = { x: (us: number) => us, y: (node: number) => 100 * node, left: 0, width: 800, lanes: ['api-1', 'postgres'] };
  for (let firstUs = 0; firstUs < 740; firstUs += 10) {
    const taken: Box[] = [];
    for (const sentUs of [firstUs, firstUs + 40]) {
      const ray = { from: 1, to: 2, sentUs, dueUs: sentUs + 10 };
      taken.push(placeOf(ray, "A UPDATE orders SET status = 'paid' WHERE id = 1", layout, taken, ray.dueUs) ?? expect.unreachable());
    }
    expect(taken[1]?.from, `from ${firstUs}`).toBeGreaterThanOrEqual(taken[0]?.from ?? 0);
  }
});

it('the diff of an assertion keeps its lines below the headline', () => {
  const diff = '+ actual - expected\n\n  [\n+   2\n-   1\n  ] (program.mjs:5)';
  expect(splitHeadline(`Expected equal values:\n${diff}.`)).toEqual({ headline: 'Expected equal values:', details: diff });
  expect(splitHeadline('Paid twice.')).toEqual({ headline: 'Paid twice.', details: null });
});
