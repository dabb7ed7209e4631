import { describe, expect, it } from 'vitest';
import { Random } from '../../../base/core/index.ts';
import { availability, type FailureDomain, grid, isQuorum, losses, majority, nines, type Quorums } from '../index.ts';
import { errorsApart, nodeNames, randomDomains, randomQuorums, subsets } from './testing.ts';

const zone = (name: string, down: number, nodes: readonly string[], nodeDown: number): FailureDomain => ({
  name,
  down,
  domains: nodes.map((node) => ({ name: node, down: nodeDown })),
});

/** Every domain, with the nodes that it takes down. */
const flat = (domains: readonly FailureDomain[]): { name: string; down: number; nodes: string[] }[] =>
  domains.flatMap((domain) => {
    const inner = flat(domain.domains ?? []);
    return [{ name: domain.name, down: domain.down, nodes: [domain.name, ...inner.flatMap(({ nodes }) => nodes)] }, ...inner];
  });

const leavesNone = (quorums: Quorums, lost: readonly { nodes: readonly string[] }[]): boolean =>
  !isQuorum(quorums, (node) => !lost.some(({ nodes }) => nodes.includes(node)));

describe('availability', () => {
  it('three nodes that are up 99 % of the time: 3 p^2 - 2 p^3', () => {
    const { unavailable } = availability(majority(['a', 'b', 'c']), [zone('z', 0, ['a', 'b', 'c'], 0.01)]);
    expect(unavailable).toBeCloseTo(0.000298, 12);
    expect(nines(unavailable)).toBeCloseTo(3.526, 3);
  });

  it('a majority in one zone is down whenever the zone is, which the naive figure hides', () => {
    const domains = [zone('a', 0.001, ['a1', 'a2', 'a3'], 0), zone('b', 0.001, ['b1', 'b2'], 0)];
    const { unavailable, unavailableIfIndependent } = availability(majority(['a1', 'a2', 'a3', 'b1', 'b2']), domains);
    expect(unavailable).toBeCloseTo(0.001, 12);
    expect(unavailableIfIndependent).toBeCloseTo(1e-8, 10);
  });

  it('many nines stay exact: 26 of 51 nodes down at once', () => {
    const nodes = nodeNames(51);
    const { unavailable } = availability(majority(nodes), [zone('z', 0, nodes, 1e-6)]);
    // C(51, 26) p^26 (1 - p)^25 and the next term.
    expect(unavailable / (247959266474052 * 1e-156)).toBeCloseTo(1, 4);
  });

  it.each(Array.from({ length: 50 }, (_, seed) => seed))('is what random states give: seed %i', (seed) => {
    expect(errorsApart(seed)).toBeLessThan(4);
  });

  it.each([
    ['a node without a domain', ['a', 'x'], 0.1, 'x is in no failure domain: add it to its zone or region'],
    ['a chance of 7', ['a'], 7, 'a is down with a chance of 7: give a number from 0 to 1'],
  ])('refuses %s', (_, nodes, down, sentence) =>
    expect(() => availability(majority(nodes), [zone('z', 0, ['a'], down)])).toThrow(sentence),
  );

  it('refuses quickly where groups and zones cross in too many ways', () => {
    const rows = nodeNames(30).map((row) => nodeNames(30).map((column) => `${row}-${column}`));
    const columns = nodeNames(30).map((column) =>
      zone(
        `z-${column}`,
        0.01,
        nodeNames(30).map((row) => `${row}-${column}`),
        0.01,
      ),
    );
    const began = process.cpuUsage();
    expect(() => availability(grid(rows).reads, columns)).toThrow('too many different cases');
    expect(process.cpuUsage(began).user).toBeLessThan(5_000_000);
  });
});

describe('losses', () => {
  it('names the likeliest failures that stop five nodes in three zones', () => {
    const domains = [zone('a', 0.001, ['a1', 'a2'], 0.01), zone('b', 0.001, ['b1', 'b2'], 0.01), zone('c', 0.001, ['c1'], 0.01)];
    const found = losses(majority(['a1', 'a2', 'b1', 'b2', 'c1']), domains, 3);
    expect(found.map(({ domains }) => domains.join(' '))).toEqual(['a b1', 'a b2', 'a c1']);
    expect(found[0]?.chance).toBeCloseTo(1e-5, 12);
  });

  it('the likeliest of 10^14 losses are found', () => {
    const nodes = nodeNames(51);
    const found = losses(majority(nodes), [zone('z', 0.001, nodes, 0.01)], 2);
    expect(found[0]).toEqual({ domains: ['z'], chance: 0.001 });
    expect(found[1]?.domains).toHaveLength(26);
  });

  it.each(Array.from({ length: 300 }, (_, seed) => seed))(
    'are all smallest ones, and the chance is that of all states: seed %i',
    (seed) => {
      const random = new Random(seed, 'losses');
      const nodes = nodeNames(4);
      const quorums = randomQuorums(random, nodes);
      const domains = randomDomains(random, nodes);
      const all = flat(domains).filter(({ down }) => down > 0);
      const states = subsets(all.map(({ name }) => name)).map((names) => ({
        names,
        lost: all.filter(({ name }) => names.includes(name)),
        chance: all.reduce((chance, { name, down }) => chance * (names.includes(name) ? down : 1 - down), 1),
      }));
      const fatal = states.filter(({ lost }) => leavesNone(quorums, lost));
      const { unavailable } = availability(quorums, domains);
      expect(unavailable).toBeCloseTo(
        fatal.reduce((sum, { chance }) => sum + chance, 0),
        12,
      );
      const smallest = fatal.filter(({ lost }) =>
        lost.every(
          (one) =>
            !leavesNone(
              quorums,
              lost.filter((other) => other !== one),
            ),
        ),
      );
      const found = losses(quorums, domains, 1000);
      expect(found.map(({ domains }) => domains.join(' ')).sort()).toEqual(smallest.map(({ names }) => names.join(' ')).sort());
      expect(found.map(({ chance }) => chance)).toEqual(found.map(({ chance }) => chance).sort((a, b) => b - a));
    },
  );
});
