import { expect, it } from 'vitest';
import { byLevel } from '../../../test/support/level.ts';
import { answer, type Plan, type PlannedNode, parsePlan } from '../../production/plan/index.ts';
import { generatedPlan, needsMetBy } from '../../production/plan/testing.ts';
import { adviceSection } from './plan-advice.ts';

const planOf = (input: object): Plan => parsePlan({ plan: 1, name: 'x', ...input }, 'x', () => '');
const adviceFor = (input: object): string => adviceSection(answer(planOf(input))).lines?.join('\n') ?? '';

it('names automatic fail-over first where that alone meets a need', () => {
  expect(adviceFor({ postgres: { synchronousStandbys: 1 }, nodes: { paris: 3 }, needs: { survives: 'node' } })).toMatch(
    /^1\. Set `failover: automatic`: .* this need too: survives the loss of any one node\..* The price: a failover manager such as Patroni/,
  );
});

it('says that writes stop with a region if a faster placement has its majority there', () => {
  expect(adviceFor({ nodes: { paris: 1, tokyo: 1, sydney: 1 }, clients: { paris: 1 } })).toMatch(
    /^1\. Put paris in place of .* The price: writes then stop with a region \(paris\)/,
  );
});

it('offers a setting that loses acknowledged writes only as a weaker guarantee', () => {
  const text = adviceFor({ kafka: { 'min.insync.replicas': 2 }, nodes: { paris: 3 }, needs: { writeMs: 1.5 } });
  expect(text).toMatch(/^Only with a weaker guarantee: Set `acks: 1`: .* The price: acknowledged writes can then be lost with a node/);
});

it('says for which nodes and regions needs exclude each other', () => {
  expect(adviceFor({ nodes: { paris: 3 }, needs: { survives: 'region', writeMs: 3 } })).toMatch(
    /^These needs exclude each other here: .*\nThat holds for all settings and up to 5 nodes in paris, /,
  );
});

/** Edits the plan as a reader of these steps would. */
function followed(plan: Plan, steps: string): Plan {
  let nodes: Partial<PlannedNode>[] = [...plan.nodes];
  const [[system, settings] = []] = Object.entries(structuredClone(plan.system ?? {})) as [string, Record<string, unknown>][];
  const input: Record<string, unknown> = { leader: plan.leader, quorum: plan.quorum, mayLoseWrites: plan.mayLoseWrites };
  const add = (places: string): void => {
    for (const [, count = '1', region = '', zones] of places.matchAll(
      /(?:(\d+) nodes in |a node in )?([\w-]+)(?: \(zone (.*?)\))?(?:, |$)/g,
    ))
      for (let i = 0; i < Number(count); i++) {
        const zone = zones?.split(', zone ')[i];
        nodes.push({ name: `new ${region} ${i}`, region, ...(zone === undefined ? {} : { zone }) });
      }
  };
  const remove = (names: string): void => {
    nodes = nodes.filter(({ name = '' }) => !names.split(', ').includes(name));
  };
  const move = (name: string, place: object): void => {
    nodes = nodes.map((node) => (node.name === name ? { ...node, ...place } : node));
  };
  const set = (step: string): void => {
    for (const [, name = '', value = ''] of step.matchAll(/`(\S+): (\S+)`/g))
      (settings ?? input)[name] = /^(\d+|true)$/.test(value) ? JSON.parse(value) : value;
  };
  const actions: [RegExp, (...parts: string[]) => unknown][] = [
    [/^put (.*?)(?:, with data,)? in place of (.*)$/i, (places, names) => [remove(names), add(places)]],
    [/^add (.*)$/i, add],
    [/^remove `(\w+)`$/i, (field) => delete input[field]],
    [/^remove (.*)$/i, remove],
    [/^move (\S+) to another zone \((.*)\)$/i, (name, zone) => move(name, { zone })],
    [/^move (\S+) to (\S+) \(zone (.*)\)$/i, (name, region, zone) => move(name, { region, zone })],
    [
      /^set the quorum to (\d+) for reads and (\d+)/i,
      (reads, writes) => Object.assign(input, { quorum: { reads: +reads, writes: +writes } }),
    ],
    [/^set (.*)$/i, set],
    [/^lead from a new node in (.*)$/i, (region) => Object.assign(input, { leader: `new ${region} 0` })],
    [/^lead from (.*)$/i, (leader) => Object.assign(input, { leader })],
  ];
  for (const step of steps.split(', and ')) {
    const action = actions.find(([pattern]) => pattern.test(step));
    if (action === undefined) throw new Error(`unknown step: ${step}`);
    action[1](...(action[0].exec(step) as RegExpExecArray).slice(1));
  }
  return planOf({
    ...(system === undefined ? { protocol: plan.protocol } : { [system]: settings }),
    ...Object.fromEntries(Object.entries(input).filter(([, value]) => value !== null && value !== undefined)),
    nodes,
    clients: Object.fromEntries(plan.clients),
    roundTrips: plan.roundTrips,
    needs: plan.needs,
  });
}

it('a reader who follows the printed steps gets a plan that meets exactly the needs that the text says', () => {
  let checked = 0;
  const plans = byLevel({ test: 5, all: 500 });
  for (let seed = 1; seed <= plans; seed++) {
    const result = answer(generatedPlan(seed));
    for (const line of adviceSection(result).lines ?? []) {
      const [, steps] = /^(?:\d\.|Only with a weaker guarantee:) (.*?): a write /.exec(line) ?? [];
      if (steps === undefined) continue;
      const [, missed = ''] = /Still not met: (.*?)\.(?: [A-Z]|$)/.exec(line) ?? [];
      const promised = result.needs.filter(({ wanted }) => !missed.split('; ').includes(wanted)).map(({ need }) => need);
      expect(needsMetBy(followed(result.plan, steps)), `seed ${seed}: ${line}`).toEqual(promised);
      checked++;
    }
  }
  expect(checked).toBeGreaterThan(plans / 2);
}, 3_600_000);
