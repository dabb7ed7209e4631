import { expect, it } from 'vitest';
import { Random } from '../../base/core/index.ts';
import { parsePlan } from '../../production/plan/index.ts';
import { planMap } from './plan-map.ts';

function mapOf(input: object) {
  const html = planMap(parsePlan({ plan: 1, name: 'test', ...input }, 'test', () => ''));
  const labels = [...html.matchAll(/<text x="([\d.]+)" y="([\d.]+)" textLength="([\d.]+)"[^>]*>([^<]*)</g)].map(
    ([, x, y, width, text]) => ({
      x: Number(x),
      y: Number(y),
      width: Number(width),
      text,
    }),
  );
  return { html, labels };
}

it('labels stay inside the map and do not overlap, and each region is named on the map or below it', () => {
  for (let seed = 1; seed <= 30; seed++) {
    const random = new Random(seed, 'map');
    const spread = random.pick([0, 3, 80]);
    const names = Array.from({ length: random.between(1, 25) }, (_, i) => `site-${i}-${'x'.repeat(random.below(15))}`);
    const place = () => ({ latitude: random.between(0, 2 * spread) - spread, longitude: random.between(0, 4 * spread) - 2 * spread });
    const { html, labels } = mapOf({
      nodes: Object.fromEntries(names.map((name) => [name, 1])),
      regions: Object.fromEntries(names.map((name) => [name, place()])),
    });
    for (const name of names) expect(html, `seed ${seed}`).toContain(`${name}: `);
    expect(labels.length, `seed ${seed}`).toBeGreaterThanOrEqual(Math.min(10, names.length));
    expect(labels.filter(({ x, y, width }) => x + width > 720.1 || y < 10 || y > 300)).toEqual([]);
    const overlapping = labels.filter((a) =>
      labels.some((b) => a !== b && a.x < b.x + b.width && b.x < a.x + a.width && Math.abs(a.y - b.y) < 13),
    );
    expect(overlapping, `seed ${seed}`).toEqual([]);
  }
});

it('the legend explains the leader only where there is one, and names regions without a position', () => {
  const nodes = { paris: 1, basement: 1 };
  const roundTrips = [{ between: ['paris', 'basement'], ms: 5 }];
  expect(mapOf({ nodes, roundTrips, leader: 'paris' }).html).toMatch(/<figcaption>.*the leader’s region.*Not on the map: basement\./);
  expect(mapOf({ nodes, roundTrips, protocol: 'eventual' }).html).not.toContain('leader');
});

it('a lost region has no nodes and no line from the leader, and says so', () => {
  const regions = { a: { latitude: 50, longitude: 8 }, b: { latitude: 39, longitude: -77 }, c: { latitude: 35, longitude: 139 } };
  const plan = parsePlan({ plan: 1, name: 'test', regions, nodes: { a: 1, b: 1, c: 1 } }, 'test', () => '');
  const lost = plan.nodes.filter(({ region }) => region === 'c').map(({ name }) => name);
  const lines = (html: string) => html.match(/class="way" d="M[\d.]+ [\d.]+L/g)?.length;
  const html = planMap({ ...plan, lost: new Set(lost) });
  expect([lines(planMap(plan)), lines(html)]).toEqual([2, 1]);
  expect(html).toContain('c (lost)');
});
