/** The geometry of the space-time diagram: a lane for each server, time from left to right, and paths for messages. */
import type { NodeId } from '../../src/base/core/index.ts';
import type { RecordedMessage, Recording } from '../../src/verdicts/report/index.ts';
import { classes, cross } from './drawing.ts';
import type { Size } from './hooks.ts';

export const TOP = 30;
const AXIS = 24;
/** Of a lane. */
export const LONGEST_NAME = 18;

export interface Layout extends Size {
  readonly fromUs: number;
  readonly toUs: number;
  readonly left: number;
  readonly bottom: number;
  /** The names of the lanes. A last one, `clients`, is for all clients. */
  readonly lanes: readonly string[];
  x(us: number): number;
  /** A client is on the lane of its home. Other clients, and 0 for an unknown server, are on the last lane. */
  y(node: NodeId): number;
}

/** Clients have no lane if each asks a single server, because their operations then stand on the lane of that server. */
export function lanesOf({ nodes, servers, messages, operations }: Recording): readonly string[] {
  const asked = new Map<NodeId, NodeId>();
  const roams = messages.some(({ from, to }) => {
    if (from > servers && !asked.has(from)) asked.set(from, to);
    return from > servers && nodes[from - 1]?.home === 0 && asked.get(from) !== to;
  });
  const names = nodes.slice(0, servers).map(({ name }) => name);
  return roams || operations.some(({ node }) => node === 0) ? [...names, 'clients'] : names;
}

export const marginOf = (lanes: readonly string[]): number => {
  const longest = Math.min(LONGEST_NAME, Math.max(2, ...lanes.map((name) => name.length)));
  return 32 + 7 * longest + 2 * Math.max(0, longest - 9);
};

export function layoutOf({ nodes }: Recording, { width, height }: Size, lanes: readonly string[], fromUs: number, toUs: number): Layout {
  const [left, bottom] = [marginOf(lanes), height - AXIS];
  const gap = (bottom - TOP - 54) / Math.max(1, lanes.length - 1);
  return {
    ...{ width, height, fromUs, toUs, left, bottom, lanes },
    x: (us) => Math.round((left + ((us - fromUs) / (toUs - fromUs)) * (width - left)) * 10) / 10,
    y: (node) =>
      Math.round(TOP + 38 + ((node === 0 ? lanes.length : Math.min(nodes[node - 1]?.home || node, lanes.length)) - 1) * gap) + 0.5,
  };
}

/** Round times for the axis, about 120 px apart. */
export function ticksOf({ fromUs, toUs, width, left, x }: Layout): readonly { readonly us: number; readonly text: string }[] {
  const wantedUs = Math.max(1, ((toUs - fromUs) * 90) / Math.max(90, width - left));
  const power = 10 ** Math.floor(Math.log10(wantedUs));
  const stepUs = ([1, 2, 5].find((factor) => factor * power >= wantedUs) ?? 10) * power;
  const [unitUs, unit] = stepUs >= 100_000 ? [1_000_000, 's'] : [1000, 'ms'];
  const digits = Math.max(0, Math.ceil(-Math.log10(stepUs / unitUs) - 1e-9));
  return Array.from({ length: Math.ceil((toUs - fromUs) / stepUs) + 1 }, (_, i) => (Math.ceil(fromUs / stepUs) + i) * stepUs)
    .filter((us) => x(us) > left + 16 && x(us) < width - 24)
    .map((us) => ({ us, text: `${(us / unitUs).toFixed(digits)} ${unit}` }));
}

export const visibleMessages = ({ messages, servers, nodes }: Recording, { fromUs, toUs, lanes, y }: Layout): readonly RecordedMessage[] =>
  messages.filter(
    ({ from, to, sentUs, dueUs, deliveredUs }) =>
      sentUs <= toUs &&
      (deliveredUs ?? dueUs) >= fromUs &&
      y(from) !== y(to) &&
      (lanes.length > servers || nodes[Math.max(from, to) - 1]?.home !== 0 || Math.max(from, to) <= servers),
  );

/** One path for each class, because a shape for each message would be slow. A lost message is a cross where it ends. */
export function rayPaths(messages: readonly RecordedMessage[], { x, y }: Layout): readonly (readonly [classes: string, path: string])[] {
  const paths = new Map<string, string>();
  const add = (name: string, path: string): void => void paths.set(name, (paths.get(name) ?? '') + path);
  for (const { from, to, sentUs, dueUs, deliveredUs, fate, routine, change } of messages) {
    const start = `M${x(sentUs)} ${y(from)}`;
    const faint = routine === true && change === undefined && 'routine';
    const side = Math.sign(y(to) - y(from));
    if (change?.action === 'drop') {
      const endY = y(from) + ((y(to) - y(from)) * (change.atUs - sentUs)) / Math.max(1, dueUs - sentUs);
      add('changed', `${start}L${x(change.atUs)} ${endY}`);
      add('lost', cross(x(change.atUs), endY, 4));
    } else if (fate === 'lost') add(classes('lost', faint), cross(x(sentUs) + 5, y(from) + side * 11, 2.2));
    else {
      const waited = deliveredUs !== null && deliveredUs > dueUs ? `L${x(deliveredUs)} ${y(to)}` : '';
      const endY = y(to) - (fate === 'unheard' || waited !== '' ? side * 6 : 0);
      add(classes(change !== undefined && 'changed', faint), `${start}L${x(dueUs)} ${endY}${waited}`);
      if (fate === 'unheard') add(classes('lost', faint), cross(x(dueUs), endY, 2.2));
    }
  }
  return [...paths];
}
