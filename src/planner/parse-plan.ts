/** Converts a value (from YAML, JSON or code) to a Plan, or throws one sentence with the error, its place and the value. */
import { LightconeError, nearest } from '../core/index.ts';
import { show, Validator } from '../scenario/index.ts';
import type { Position } from './physics.ts';
import { placeNames, placeOf } from './places.ts';
import type { Needs, Plan, PlannedData, PlannedNode, PlanProtocol, RoundTrip } from './plan.ts';
import { planSchema } from './plan-schema.ts';
import { parseRoundTrips } from './round-trips.ts';

interface NodeInput {
  readonly name?: string;
  readonly region: string;
  readonly zone?: string;
  readonly weight?: number;
  readonly witness?: boolean;
}

/** A plan as it is written. */
export interface PlanInput {
  readonly plan: 1;
  readonly name: string;
  readonly protocol?: PlanProtocol;
  readonly nodes: { readonly [region: string]: number } | readonly NodeInput[];
  readonly clients?: { readonly [region: string]: number };
  readonly regions?: { readonly [region: string]: string | Position };
  readonly leader?: string;
  readonly quorum?: { readonly reads: number; readonly writes: number };
  readonly roundTrips?: string | readonly RoundTrip[];
  readonly tail?: number;
  readonly needs?: Needs;
  readonly up?: Partial<Plan['up']>;
  readonly load?: { readonly perNode: number; readonly readShare?: number };
  readonly data?: readonly PlannedData[];
  readonly practices?: Plan['practices'];
}

const ZONES = ['a', 'b', 'c'];
const MAX_NODES = 200;
/** See the schema. */
const defaults = { tail: 1.3, up: { node: 99.9, zone: 99.99, region: 99.99 } } as const;

/**
 * Validates the plan of a cluster. `source` names it in errors, and `textOf` reads the file of round trips if the plan names one.
 * Throws LC_PLAN.
 *
 * @example
 * ```ts
 * import { parsePlan } from 'lightcone';
 *
 * const input = { plan: 1, name: 'shop', protocol: 'raft', nodes: { 'eu-west-1': 2, 'eu-central-1': 1 } };
 * const plan = parsePlan(input, 'shop', () => '');
 * plan.nodes.length; // 3
 * ```
 */
export function parsePlan(value: unknown, source: string, textOf: (file: string) => string): Plan {
  const validator = new Validator(source, 'LC_PLAN', 'the plan');
  validator.check(planSchema, value, '');
  const input = value as PlanInput;
  const nodes = nodesOf(input.nodes, validator);
  const clients = sharesOf(input.clients, nodes);
  const roundTrips =
    typeof input.roundTrips === 'string' ? parseRoundTrips(textOf(input.roundTrips), input.roundTrips) : (input.roundTrips ?? []);
  const used = [...new Set([...nodes.map((node) => node.region), ...clients.keys()])];
  checkRoundTrips(roundTrips, used, source);
  const plan: Plan = {
    name: input.name,
    protocol: input.protocol ?? 'raft',
    nodes,
    clients,
    regions: positionsOf(input, used, roundTrips, source),
    lost: new Set(),
    leader: input.leader ?? null,
    quorum: input.quorum ?? null,
    roundTrips,
    needs: input.needs ?? {},
    up: { ...defaults.up, ...input.up },
    tail: input.tail ?? defaults.tail,
    load: input.load === undefined ? null : { readShare: 0.5, ...input.load },
    data: input.data ?? [],
    practices: input.practices ?? {},
  };
  checkLeader(plan, validator);
  checkQuorum(plan, validator);
  return plan;
}

function nodesOf(input: PlanInput['nodes'], validator: Validator): PlannedNode[] {
  const each = Array.isArray(input)
    ? (input as readonly NodeInput[])
    : Object.entries(input as { readonly [region: string]: number }).flatMap(([region, count]) =>
        Array.from({ length: count }, () => ({ region })),
      );
  if (each.length === 0 || each.length > MAX_NODES) validator.refuse('nodes', `must be 1 to ${MAX_NODES} nodes`, each.length);
  const numbers = new Map<string, number>();
  const names = new Set<string>();
  return each.map((node: NodeInput, i) => {
    const number = numbers.get(node.region) ?? 0;
    numbers.set(node.region, number + 1);
    const name = node.name ?? `${node.region}-${number + 1}`;
    if (names.has(name)) validator.refuse(`nodes[${i}].name`, 'must be a name of its own', name);
    names.add(name);
    return {
      name,
      region: node.region,
      zone: node.zone ?? (ZONES[number % ZONES.length] as string),
      weight: node.weight ?? 1,
      witness: node.witness ?? false,
    };
  });
}

function sharesOf(input: PlanInput['clients'], nodes: readonly PlannedNode[]): ReadonlyMap<string, number> {
  const parts =
    input === undefined
      ? [...new Set(nodes.map((node) => node.region))].map((region): [string, number] => [region, 1])
      : Object.entries(input);
  const total = parts.reduce((sum, [, part]) => sum + part, 0);
  return new Map(parts.map(([region, part]) => [region, part / total]));
}

/** A table for many systems may have regions that this plan does not, but not those alone. */
function checkRoundTrips(roundTrips: readonly RoundTrip[], used: readonly string[], source: string): void {
  if (roundTrips.length === 0 || used.length < 2) return;
  if (roundTrips.some(({ between: [a, b] }) => a !== b && used.includes(a) && used.includes(b))) return;
  const named = [...new Set(roundTrips.flatMap(({ between }) => between))].slice(0, 12);
  throw new LightconeError(
    'LC_PLAN',
    `${source}: \`roundTrips\` has none between the regions of the plan (${used.join(', ')}), only between ${named.join(', ')}: use the same names`,
    { source, path: 'roundTrips' },
  );
}

function positionsOf(
  { regions = {} }: PlanInput,
  used: readonly string[],
  roundTrips: readonly RoundTrip[],
  source: string,
): ReadonlyMap<string, Position> {
  const positions = new Map<string, Position>();
  const measured = new Set(roundTrips.flatMap(({ between: [a, b] }) => [`${a}\n${b}`, `${b}\n${a}`]));
  for (const region of used) {
    const given = Object.hasOwn(regions, region) ? regions[region] : region;
    const position = typeof given === 'string' ? placeOf(given) : (given ?? null);
    if (position !== null) positions.set(region, position);
    else if (!used.every((other) => other === region || measured.has(`${region}\n${other}`))) throw unknownPlace(region, source);
  }
  return positions;
}

function unknownPlace(region: string, source: string): LightconeError {
  const near = nearest(region.toLowerCase(), placeNames());
  const remedy =
    near === null
      ? 'give its latitude and longitude under `regions`'
      : `did you mean ${near}? Else give its latitude and longitude under \`regions\``;
  return new LightconeError('LC_PLAN', `${source}: ${show(region)} is not a known city or cloud region: ${remedy}`, {
    source,
    path: 'nodes',
    value: region,
  });
}

function checkLeader({ leader, nodes }: Plan, validator: Validator): void {
  const able = nodes.filter((node) => node.weight > 0 && !node.witness);
  if (able.length === 0) validator.refuse('nodes', 'must have one that votes and holds data', nodes.map((node) => node.name).join(', '));
  if (leader === null) return;
  if (!able.some((node) => node.name === leader || node.region === leader))
    validator.refuse(
      'leader',
      `must be a node that can lead, or its region (${[...new Set(able.map((node) => node.region))].join(', ')})`,
      leader,
    );
}

function checkQuorum({ quorum, nodes, protocol }: Plan, validator: Validator): void {
  if (quorum === null) return;
  const votes = nodes.reduce((sum, node) => sum + node.weight, 0);
  for (const name of ['reads', 'writes'] as const)
    if (quorum[name] > votes) validator.refuse(`quorum.${name}`, `must be at most ${votes}, the votes of all nodes`, quorum[name]);
  if (protocol !== 'raft' && protocol !== 'paxos') return;
  const majority = Math.floor(votes / 2) + 1;
  if (quorum.writes < majority)
    validator.refuse('quorum.writes', `must be at least ${majority}, or two writes miss each other`, quorum.writes);
  const least = votes - quorum.writes + 1;
  if (quorum.reads < least) validator.refuse('quorum.reads', `must be at least ${least}, or a read misses the newest write`, quorum.reads);
}
