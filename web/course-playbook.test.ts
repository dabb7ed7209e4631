import fc from 'fast-check';
import { expect, it } from 'vitest';
import { parse } from 'yaml';
import { answer, audit, losingWrites, parsePlan } from '../src/production/plan/index.ts';
import { parseWatch } from '../src/production/watch/index.ts';
import { parseScenario } from '../src/verdicts/scenario/index.ts';
import { byLevel } from '../test/support/level.ts';
import { kindsOf, type Needs, places, playbookOf, problemOf } from './course/playbook/playbook.ts';
import { toYaml } from './course/playbook/yaml-text.ts';
import { allNeeds, someNeeds } from './testing-playbook.ts';

function parsed(needs: Needs) {
  expect(problemOf(needs)).toBeNull();
  const [plan, scenario, watch] = playbookOf(needs).files.map(({ text }) => parse(text));
  return {
    plan: parsePlan(plan, 'plan.yaml', () => ''),
    scenario: parseScenario(scenario, 'scenario.yaml'),
    watch: parseWatch(watch, 'watch.yaml', { environment: { WATCHER_PASSWORD: 'secret' }, textOf: () => '' }),
  };
}

const triples = places
  .flatMap((a) => places.flatMap((b) => places.map((c) => [a, b, c] as const)))
  .filter((three) => new Set(three).size === 3);

it.each(allNeeds)(
  'the parsers accept the files, and the plan meets its needs (strong $strong, writable $alwaysWritable, audit $audit, $survives)',
  (needs) => {
    // Every 56th has the next home region, which is all that matters for zones.
    const every = needs.survives === 'zone' ? 56 : byLevel({ test: 101, all: 1 });
    for (const regions of triples.filter((_, i) => i % every === 0)) {
      const { plan, scenario, watch } = parsed({ ...needs, regions });
      expect(
        audit(plan).filter(({ rule }) => rule.severity === 'error'),
        regions.join(),
      ).toEqual([]);
      expect(scenario.nodes.map(({ region }) => region)).toEqual(needs.survives === 'zone' ? regions.map(() => regions[0]) : regions);
      expect(watch.clusters).toHaveLength(plan.protocol === 'causal' ? 3 : 1);
    }
    expect(playbookOf(needs).conflict !== null).toBe(needs.alwaysWritable && (needs.strong || needs.audit));
  },
  120_000,
);

it.each(allNeeds)('the page names what its files cost and need (case %#)', (needs) => {
  const { why, files } = playbookOf(needs);
  const { plan } = parsed(needs);
  const canLoseWrites = losingWrites(plan, 'node').length > 0;
  expect([/lose the .*writes/.test(why), plan.mayLoseWrites === true]).toEqual([canLoseWrites, canLoseWrites]);
  for (const { note, text } of files) {
    if (note.includes('lightcone check') && text.includes('roundTrips')) expect(note).toContain('for the simulator only');
    if (text.includes('postgres://')) expect(note).toContain('pg_monitor');
  }
});

const architectures = [...new Map(allNeeds.map((needs) => [`${playbookOf(needs).title}, without a ${needs.survives}`, needs]))];

it.each(architectures)(
  'the plan is about the chosen data, and the page foretells any other advice: %s',
  (_, needs) => {
    for (const kind of kindsOf(needs).kinds) {
      const { plan } = parsed({ ...needs, kind });
      expect(plan.data.map((data) => data.kind)).toEqual([kind]);
      const isForetold = playbookOf({ ...needs, kind }).files[0]?.note.includes('writes are faster');
      expect(answer(plan).data[0]?.store?.because, kind).toBe(isForetold ? 'sooner' : undefined);
    }
  },
  60_000,
);

it.each([
  'true',
  '007',
  'a: b # c',
  '"\nplan: 2\n',
  '*x &y !!z',
  '{{ $HOME }}',
  'http://me:secret@host',
  '__proto__',
  'Größe 🛒',
  ' \u2028\u0085\u007f.',
])('the name %j stays one text', (name) => {
  const { plan, scenario, watch } = parsed({ ...someNeeds, name });
  expect([plan.name, scenario.name]).toEqual([name, name]);
  expect(watch.clusters.map((cluster) => cluster.name)).toEqual([expect.stringMatching(/^[a-z0-9-]+$/)]);
});

it('any text survives as a key and as a value', () => {
  const text = fc.oneof(fc.string({ unit: 'binary' }), fc.string(), fc.constantFrom('no', 'null', 'e5', 'x'.repeat(90)));
  const property = fc.property(text, text, (key, value) => {
    const document = { outer: { [key]: value, list: [value, { value }] } };
    expect(parse(toYaml(document))).toEqual(document);
  });
  fc.assert(property, { seed: 1, numRuns: byLevel({ test: 60, all: 2000 }) });
});

it.each(['', 'a b', 'me:secret@db', 'db:0', 'db:99999', 'db/x', 'http://db', 'db\n', '999.1.1.1'])(
  'the address %j is refused without being repeated',
  (host) => {
    expect(problemOf({ ...someNeeds, hosts: ['a', host, 'c'] })).toBe(
      'Server 2 must be a host name or IP address with an optional port, such as db1.internal:5432.',
    );
  },
);

it('an empty name, a repeated region and a repeated address are refused', () => {
  expect(problemOf({ ...someNeeds, name: ' ' })).toBe('Give the system a name.');
  expect(problemOf({ ...someNeeds, regions: ['ohio', 'tokyo', 'ohio'] })).toMatch(/^Choose three different regions/);
  expect(problemOf({ ...someNeeds, hosts: ['a', 'b', 'A:2379'] })).toBe('The three servers must have different addresses.');
});
