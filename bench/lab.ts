/**
 * The lab in headless Chromium at 1440 × 900, with five nodes of every protocol: the size of its first screen, and the work of the
 * page's main thread for a gesture and for a frame, whoever else wanted the processor. A gesture includes running the simulator
 * again and drawing the result. Needs `chromium`.
 */
import { gzipSync } from 'node:zlib';
import { labSite, type Site, serveSite } from '../src/verdicts/report/node/index.ts';
import { Browser, type OpenPage } from '../web/browser.ts';
import { type Figure, median, type Timing } from './measure.ts';

export const name = 'lab';

const FRAMES = 90;
/** The default protocol, and the two slowest. The list is fixed, because another commit may offer other protocols. */
const COMPARED = ['raft', 'raft-slow-links', 'tendermint'];
const gestures = ['.actions .primary', '.link', '.actions .primary', '.link', '.actions .primary', '.actions .last', '.link'];

/** Scripts for the page, as text: this file is compiled without the types of the DOM. */
const frames = (count: number): string =>
  `(async () => { for (let i = 0; i < ${count}; i++) await new Promise(requestAnimationFrame); })()`;
const click = (selector: string): string => `document.querySelector('${selector}').dispatchEvent(new MouseEvent('click')); ${frames(2)}`;

async function workOf({ page, workMs }: OpenPage, script: string): Promise<number> {
  const beforeMs = await workMs();
  await page.evaluate(script);
  return (await workMs()) - beforeMs;
}

async function firstScreenBytes({ page }: OpenPage, site: Site): Promise<number> {
  const urls: string[] = await page.evaluate(
    'document.fonts.ready.then(() => performance.getEntriesByType("resource").map(({ name }) => name))',
  );
  const paths = ['index.html', ...urls.map((url) => new URL(url).pathname.slice(1))];
  return paths.reduce((sum, path) => sum + gzipSync(site.get(path) as Uint8Array).length, 0);
}

interface Costs {
  readonly protocol: string;
  readonly gestureMs: number;
  readonly slowestGestureMs: number;
  readonly frameMs: number;
}

async function costsOf(opened: OpenPage, protocol: string): Promise<Costs> {
  const { page } = opened;
  await page.getByLabel('Protocol', { exact: true }).selectOption(protocol);
  await page.waitForSelector(`html[data-painted="${protocol}"]`);
  const nodes = page.getByLabel('Nodes', { exact: true });
  // Some protocols of the course have a fixed size.
  if ((await nodes.locator('option').allTextContents()).includes('5')) await nodes.selectOption({ label: '5' });
  await page.evaluate(frames(3));
  const times: number[] = [];
  for (const selector of gestures) times.push(await workOf(opened, click(selector)));
  await page.evaluate(click('.play'));
  const frameMs = (await workOf(opened, frames(FRAMES))) / FRAMES;
  await page.close();
  return { protocol, gestureMs: median(times), slowestGestureMs: Math.max(...times), frameMs };
}

async function withLab<T>(work: (open: () => Promise<OpenPage>, site: Site) => Promise<T>): Promise<T> {
  const site = labSite();
  const server = await serveSite(site, 0);
  const browser = await Browser.launch();
  try {
    return await work(() => browser.open(server.url, { width: 1440, height: 900 }), site);
  } finally {
    await browser.close();
    await server.close();
  }
}

async function slowestOf(open: () => Promise<OpenPage>, protocols: readonly string[]) {
  const costs: Costs[] = [];
  for (const protocol of protocols) costs.push(await costsOf(await open(), protocol));
  const worst = (metric: string, field: Exclude<keyof Costs, 'protocol'>) => {
    const cost = costs.reduce((a, b) => (b[field] > a[field] ? b : a));
    return { metric, value: cost[field], unit: 'ms', note: `the slowest of ${costs.length} protocols: ${cost.protocol}` };
  };
  return {
    gesture: worst(`a gesture, median of ${gestures.length}`, 'gestureMs'),
    slowestGesture: worst(`a gesture, slowest of ${gestures.length}`, 'slowestGestureMs'),
    frame: worst(`a frame, mean of ${FRAMES}`, 'frameMs'),
  };
}

export async function timings(): Promise<Timing[]> {
  const { gesture, slowestGesture, frame } = await withLab((open) => slowestOf(open, COMPARED));
  return [
    { ...gesture, bar: '<= 0.79' },
    { ...slowestGesture, bar: '<= 0.61' },
    { ...frame, bar: '<= 0.78' },
  ];
}

export const run = (): Promise<Figure[]> =>
  withLab<Figure[]>(async (open, site) => {
    const first = await open();
    const bytes = await firstScreenBytes(first, site);
    const protocols: string[] = await first.page.evaluate('[...document.querySelectorAll("nav option")].map(({ value }) => value)');
    await first.page.close();
    return [
      { metric: 'first screen, gzipped', value: bytes / 1000, unit: 'kB', bar: '<= 300', note: 'with Raft and two fonts' },
      ...Object.values(await slowestOf(open, protocols)),
    ];
  });
