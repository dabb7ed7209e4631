/** The map of a plan: its nodes and clients, with a legend and with labels that do not overlap. */
import { hasLeader, leaderPlaces, type Plan } from '../../production/plan/index.ts';
import { escapeXml } from '../../verdicts/report/index.ts';
import { type Box, placeLabels } from './label-placement.ts';
import { land } from './land.ts';
import { msText } from './plan-figures.ts';

/** The size of the picture. The outline of the land has two units for each degree. */
const WIDTH = 720;
const HEIGHT = 300;
/** The outline is too coarse for more. */
const MAX_ZOOM = 4;
const MARGIN = 70;
const CHARACTER_WIDTH = 6.4;
const LINE_HEIGHT = 14;
const MAX_NAME = 28;

interface Point {
  readonly x: number;
  readonly y: number;
}

interface Spot extends Point {
  readonly region: string;
  /** The radii of the disc for its nodes and of the ring for its clients. 0: it has none. */
  readonly disc: number;
  readonly ring: number;
  readonly label: string;
}

/** The zoom and the shift that show all points. */
function viewOf(points: readonly Point[]): Point & { readonly zoom: number } {
  const [xs, ys] = [points.map(({ x }) => x), points.map(({ y }) => y)];
  const span = (values: readonly number[]): number => Math.max(...values) - Math.min(...values);
  const middle = (values: readonly number[]): number => Math.min(...values) + span(values) / 2;
  const zoom = Math.min(MAX_ZOOM, (WIDTH - 2 * MARGIN) / span(xs), (HEIGHT - MARGIN) / span(ys));
  return { zoom, x: WIDTH / 2 - zoom * middle(xs), y: HEIGHT / 2 - zoom * middle(ys) };
}

const rounded = (value: number): number => Math.round(10 * value) / 10;
const shortened = (name: string): string => ([...name].length > MAX_NAME ? `${[...name].slice(0, MAX_NAME - 1).join('')}…` : name);

function labelSvg({ x, y, label }: Spot, box: Box): string {
  const [nearX, nearY] = [Math.max(box.x, Math.min(x, box.x + box.width)), Math.max(box.y, Math.min(y, box.y + box.height))];
  const text = `x="${rounded(box.x)}" y="${rounded(box.y + box.height - 3.5)}" textLength="${rounded(box.width)}" lengthAdjust="spacingAndGlyphs"`;
  return `<path class="pointer" d="M${x} ${y}L${rounded(nearX)} ${rounded(nearY)}"/><text ${text}>${escapeXml(label)}</text>`;
}

function legend(isLed: boolean, notes: readonly string[]): string {
  const entry = (shape: string, text: string): string => `<span><svg viewBox="0 0 16 16" aria-hidden="true">${shape}</svg>${text}</span>`;
  const circle = (kind: string): string => `<circle class="${kind}" cx="8" cy="8" r="6"/>`;
  const entries = [
    entry(circle('node'), 'nodes (larger: more)'),
    isLed ? entry(circle('leader'), 'the leader’s region') : '',
    isLed ? entry('<path class="way" d="M0 8H16"/>', 'replication from the leader') : '',
    entry(circle('client'), 'clients (larger: more requests)'),
    '<span>ms: the median time of a write from there</span>',
  ];
  return `<figcaption>${entries.join('')}${notes.map((note) => `<p>${escapeXml(note)}</p>`).join('')}</figcaption>`;
}

/** Empty if no region of the plan has a known position. */
export function planMap(plan: Plan): string {
  const [{ leader, clients }] = leaderPlaces(plan);
  const places = [...plan.regions].map(([region, { latitude, longitude }]) => ({
    region,
    x: (longitude + 180) * 2,
    y: (90 - latitude) * 2,
  }));
  if (places.length === 0) return '';
  const view = viewOf(places);
  const spots = places.map(({ region, x, y }): Spot => {
    const nodes = plan.nodes.filter((node) => node.region === region && !plan.lost.has(node.name)).length;
    const writeMs = clients.find((client) => client.region === region)?.median.write;
    const time = writeMs === undefined ? '' : `: ${Number.isFinite(writeMs) ? `${msText(writeMs)} ms` : 'no writes'}`;
    return {
      region,
      x: rounded(view.x + view.zoom * x),
      y: rounded(view.y + view.zoom * y),
      disc: nodes === 0 ? 0 : rounded(Math.min(12, 2 + 2 * Math.sqrt(nodes))),
      ring: writeMs === undefined ? 0 : rounded(6 + 12 * Math.sqrt(plan.clients.get(region) ?? 0)),
      label: shortened(region) + (nodes === 0 && plan.nodes.some((node) => node.region === region) ? ' (lost)' : '') + time,
    };
  });
  const boxes = placeLabels(
    spots.map(({ x, y, disc, ring, label }) => ({ x, y, radius: Math.max(disc, ring), width: CHARACTER_WIDTH * [...label].length })),
    { width: WIDTH, height: HEIGHT, lineHeight: LINE_HEIGHT },
  );
  const home = hasLeader(plan.protocol) ? spots.find(({ region }) => region === leader.region) : undefined;
  const parts = [
    `<path class="land" transform="translate(${rounded(view.x)} ${rounded(view.y)}) scale(${view.zoom})" d="${land.trim()}"/>`,
    ...spots.map((to) =>
      home === undefined || to === home || to.disc === 0 ? '' : `<path class="way" d="M${home.x} ${home.y}L${to.x} ${to.y}"/>`,
    ),
    ...spots.map(({ x, y, ring }) => (ring === 0 ? '' : `<circle class="client" cx="${x}" cy="${y}" r="${ring}"/>`)),
    ...spots.map((at) =>
      at.disc === 0 ? '' : `<circle class="${at === home ? 'leader' : 'node'}" cx="${at.x}" cy="${at.y}" r="${at.disc}"/>`,
    ),
    ...spots.map((spot, i) => (boxes[i] ? labelSvg(spot, boxes[i]) : '')),
  ];
  const note = (what: string, names: readonly string[]): string[] => (names.length === 0 ? [] : [`${what}: ${names.join(', ')}.`]);
  const used = new Set([...plan.nodes.map(({ region }) => region), ...plan.clients.keys()]);
  const unlabelled = spots.filter((_, i) => boxes[i] === null).map(({ label }) => label);
  const unplaced = [...used].filter((region) => !plan.regions.has(region));
  const caption = legend(home !== undefined, [
    ...note('Lost, and not drawn', [...plan.lost]),
    ...note('No room for a label', unlabelled),
    ...note('Not on the map', unplaced),
  ]);
  return `<figure><svg class="map" viewBox="0 0 ${WIDTH} ${HEIGHT}" role="img" aria-label="Map of nodes and clients">${parts.join('')}</svg>${caption}</figure>`;
}
