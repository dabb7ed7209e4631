/** Chooses zones for the nodes of one region. A region is assumed to have at least three. */
import { keyOf, placeOf } from './places.ts';
import type { PlannedNode } from './plan.ts';

const USUAL_ZONES = ['a', 'b', 'c'];

/** Equal for all spellings of a zone of this region: `us-east-1a`, `zone-a` and `A`, or `eastus-1`, `az1` and `1`. */
export function zoneKey(region: string, zone: string): string {
  const key = keyOf(zone);
  const [, prefix, last = key] = /^(.+?)-?([a-z]|\d)$/.exec(key) ?? [];
  if (prefix === undefined) return key;
  const isRegion = prefix === keyOf(region) || (placeOf(prefix) !== null && placeOf(prefix) === placeOf(region));
  return isRegion || prefix === 'zone' || prefix === 'az' ? last : key;
}

const countIn = (nodes: readonly PlannedNode[], zone: string): number => nodes.filter((node) => node.zone === zone).length;

/** Names for three zones in the style of `zone`: `eu-west-1a` gives `eu-west-1a` to `eu-west-1c`, and `az2` gives `az1` to `az3`. */
function namesLike(zone: string): string[] {
  const [, lettered] = /^(|.*[^a-z])[a-z]$/i.exec(zone) ?? [];
  if (lettered !== undefined) return USUAL_ZONES.map((letter) => lettered + letter);
  const [, numbered = 'new-zone-'] = /^(.*?)\d+$/.exec(zone) ?? [];
  return USUAL_ZONES.map((_, i) => numbered + (i + 1));
}

/** The zones of these nodes of one region, then new ones until there are three. */
export function zonesFor(nodes: readonly PlannedNode[]): string[] {
  const used = [...new Set(nodes.map(({ zone }) => zone))];
  if (used.length >= USUAL_ZONES.length) return used;
  const key = (zone: string): string => zoneKey(nodes[0]?.region ?? '', zone);
  const taken = used.map(key);
  return [...used, ...namesLike(used[0] ?? 'a').filter((zone) => !taken.includes(key(zone)))].slice(0, USUAL_ZONES.length);
}

/** The zone with the fewest of these nodes. While they use fewer than three, that is a new one. */
export const emptiestZone = (nodes: readonly PlannedNode[]): string =>
  zonesFor(nodes).reduce((a, b) => (countIn(nodes, b) < countIn(nodes, a) ? b : a));

/** The last node of a zone that has the most. `nodes` is not empty. */
export const inFullestZone = (nodes: readonly PlannedNode[]): PlannedNode =>
  nodes.reduce((a, b) => (countIn(nodes, b.zone) >= countIn(nodes, a.zone) ? b : a));

/** Moves nodes until no zone has two more than another. Nodes that stay are the same objects. */
export function spreadOverZones(nodes: readonly PlannedNode[]): readonly PlannedNode[] {
  if (nodes.length === 0) return nodes;
  const [moving, zone] = [inFullestZone(nodes), emptiestZone(nodes)];
  if (countIn(nodes, moving.zone) < countIn(nodes, zone) + 2) return nodes;
  return spreadOverZones(nodes.map((node) => (node === moving ? { ...node, zone } : node)));
}
