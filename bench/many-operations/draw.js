/** Draws the resources of a service, their order, and the positions of its races. */
import { createHash } from 'node:crypto';
import { KINDS } from './resources.js';

const RESOURCES_PER_RACE = 8;
const LEAST_RACES = 2;

/** The resources have `count` operations in all, so the last resource may lack some. It never has a race. */
export function drawResources(count, draw) {
  const keyOf = (use, item) => createHash('sha256').update(`${count} ${draw} ${use} ${item}`).digest().readUInt32BE();
  const shuffle = (use, items) => items.toSorted((a, b) => keyOf(use, a) - keyOf(use, b));
  const places = [];
  for (let round = 1, left = count; left > 0; round++)
    for (const kind of shuffle(round, Object.keys(KINDS))) {
      const size = Math.min(left, Object.keys(KINDS[kind](kind, false).operations).length);
      if (size > 0) places.push({ kind, name: `${kind}${round}`, size });
      left -= size;
    }
  const names = places.slice(0, -1).map(({ name }) => name);
  const racy = shuffle('races', names).slice(0, Math.max(LEAST_RACES, Math.round(places.length / RESOURCES_PER_RACE)));
  return places.map(({ kind, name, size }) => {
    const resource = KINDS[kind](name, racy.includes(name));
    const operations = Object.entries(resource.operations).map(([verb, operation]) => [`${name}_${verb}`, operation]);
    return { ...resource, name, isRacy: racy.includes(name), operations: operations.slice(0, size) };
  });
}
