/** Converts a value (from YAML, JSON or code) to a Plan, or throws one sentence with the error, its place and the value. */
import { getOrCreate, LightconeError, nearest, type PlanProtocol } from '../../base/core/index.ts';
import { show, Validator } from '../../verdicts/scenario/index.ts';
import { measurementsOf } from './measurements.ts';
import type { Position } from './physics.ts';
import { isCity, keyOf, placeNames, placeOf } from './places.ts';
import { type Needs, type Plan, type PlannedData, type PlannedNode, type PlannedSystem, type RoundTrip, systemNames } from './plan.ts';
import { checkPlan, MAX_NODES } from './plan-rules.ts';
import { planSchema } from './plan-schema.ts';
import { RegionNames } from './region-names.ts';
import { parseRoundTrips } from './round-trips.ts';
import { primaryOf } from './systems/postgres.ts';
import { hasFixedLeader } from './systems/replication-of.ts';
import { zoneKey } from './zones.ts';

interface NodeInput {
  readonly name?: string;
  readonly region: string;
  readonly zone?: string;
  readonly weight?: number;
  readonly witness?: boolean;
}

/** A plan as it is written. */
export interface PlanInput extends PlannedSystem {
  readonly plan: 1;
  readonly name: string;
  readonly protocol?: PlanProtocol;
  readonly leaseReads?: boolean;
  readonly mayLoseWrites?: boolean;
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
  checkPercentages(input, validator);
  checkOversoldCosts(input, validator);
  const names = new RegionNames(Object.keys(input.regions ?? {}));
  const nodes = nodesOf(input.nodes, names, validator);
  const clients = sharesOf(input.clients, nodes, names);
  const used = [...new Set([...nodes.map((node) => node.region), ...clients.keys()])];
  const measured =
    typeof input.roundTrips === 'string' ? parseRoundTrips(textOf(input.roundTrips), input.roundTrips) : (input.roundTrips ?? []);
  const roundTrips = measurementsOf(measured, names, used, source);
  const { leader = null } = input;
  const plan: Plan = {
    name: input.name,
    ...mechanismOf(input, validator),
    ...(input.mayLoseWrites === undefined ? {} : { mayLoseWrites: input.mayLoseWrites }),
    nodes,
    assumedZones: nodes.filter((_, i) => !Array.isArray(input.nodes) || input.nodes[i].zone === undefined).map(({ name }) => name),
    clients,
    regions: positionsOf(input, used, roundTrips, source),
    lost: new Set(),
    leader: leader === null || nodes.some(({ name }) => name === leader) ? leader : names.ofNode(leader),
    quorum: input.quorum ?? null,
    roundTrips,
    needs: input.needs ?? {},
    up: { ...defaults.up, ...input.up },
    tail: input.tail ?? defaults.tail,
    load: input.load === undefined ? null : { readShare: 0.5, ...input.load },
    data: input.data ?? [],
    practices: input.practices ?? {},
  };
  checkPlan(plan, source);
  return hasFixedLeader(plan) ? { ...plan, leader: primaryOf(plan)?.name ?? null } : plan;
}

function mechanismOf(input: PlanInput, validator: Validator): Pick<Plan, 'protocol' | 'system' | 'leaseReads'> {
  const leases = input.leaseReads === true ? { leaseReads: true } : {};
  const name = systemNames.find((one) => input[one] !== undefined);
  if (name === undefined) return { protocol: input.protocol ?? 'raft', ...leases };
  const excluded = ['protocol', 'quorum', ...systemNames, ...(name === 'cassandra' ? (['leader'] as const) : [])] as const;
  for (const other of excluded)
    if (other !== name && input[other] !== undefined) validator.refuse(other, `must be left out in a plan with \`${name}\``, input[other]);
  return { protocol: name === 'cassandra' ? 'quorum' : 'raft', system: { [name]: input[name] }, ...leases };
}

function nodesOf(input: PlanInput['nodes'], names: RegionNames, validator: Validator): PlannedNode[] {
  const each = Array.isArray(input)
    ? (input as readonly NodeInput[])
    : Object.entries(input as { readonly [region: string]: number }).flatMap(([region, count]) =>
        Array.from({ length: count }, () => ({ region })),
      );
  if (each.length === 0 || each.length > MAX_NODES) validator.refuse('nodes', `must be 1 to ${MAX_NODES} nodes`, each.length);
  // Cloud regions come first, so that a city which has two of them does not join them into one.
  for (const { region } of each) if (!isCity(region)) names.ofNode(region);
  const numbers = new Map<string, number>();
  const zones = new Map<string, string>();
  return each.map((node: NodeInput) => {
    const region = names.ofNode(node.region);
    const number = numbers.get(region) ?? 0;
    numbers.set(region, number + 1);
    const spelling = node.zone ?? (ZONES[number % ZONES.length] as string);
    const key = `${region}\n${zoneKey(region, spelling)}`;
    const zone = getOrCreate(zones, key, () => spelling);
    return { name: node.name ?? `${region}-${number + 1}`, region, zone, weight: node.weight ?? 1, witness: node.witness ?? false };
  });
}

function sharesOf(input: PlanInput['clients'], nodes: readonly PlannedNode[], names: RegionNames): ReadonlyMap<string, number> {
  const parts = new Map<string, number>(input === undefined ? nodes.map(({ region }) => [region, 1]) : []);
  for (const [spelling, part] of Object.entries(input ?? {})) parts.set(names.of(spelling), part + (parts.get(names.of(spelling)) ?? 0));
  const total = [...parts.values()].reduce((sum, part) => sum + part, 0);
  return new Map([...parts].map(([region, part]) => [region, part / total]));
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
    const given = Object.entries(regions).find(([name]) => keyOf(name) === keyOf(region))?.[1] ?? region;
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

/** `0.999` is a share, but these fields are percentages. */
function checkPercentages({ needs, up }: PlanInput, validator: Validator): void {
  const fields = [
    ['needs.availability', needs?.availability] as const,
    ...Object.entries(up ?? {}).map(([name, value]) => [`up.${name}`, value] as const),
  ];
  for (const [path, value] of fields)
    if (value !== undefined && value <= 1)
      validator.refuse(path, `must be in percent, such as ${Number((100 * value).toPrecision(12))}`, value);
}

/** Without an estimate of the oversold items, their cost would be ignored. */
function checkOversoldCosts({ data = [] }: PlanInput, validator: Validator): void {
  for (const [i, item] of data.entries()) {
    const missing = (['requestsPerSecond', 'popularity', 'items'] as const).find((field) => item[field] === undefined);
    if (item.oversoldItemCost !== undefined && missing !== undefined)
      validator.refuse(`data[${i}].${missing}`, `is required with \`oversoldItemCost: ${item.oversoldItemCost}\``, undefined);
  }
}
