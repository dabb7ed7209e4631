/**
 * The status page's connection: server-sent events, each with the whole state. Observations that come close together make one
 * event, and an idle stream repeats the state so that the page notices a frozen watch. A slow client misses events.
 *
 * `?minutes=15&history=orders` limits the history to that range and to the named clusters. The default is the hour of all.
 */
import type { ServerResponse } from 'node:http';
import { getOrCreate } from '../../../base/core/index.ts';
import type { FiringAlert } from '../alerts/alerting.ts';
import type { AlertRule } from '../alerts/rule.ts';
import { worstFirst } from '../graph/state.ts';
import type { Observation } from '../polling/observation.ts';
import type { Words } from '../systems/words.ts';
import { currentStatus } from './health.ts';
import { WINDOW_MS } from './page-series.ts';
import { type PageCluster, PageHistory, type PageState } from './page-state.ts';

const MOST_READERS = 50;
const TICK_MS = 1000;
const IDLE_TICKS = 2;

interface PageSources {
  readonly alerts: () => readonly FiringAlert[];
  readonly rules: readonly AlertRule[];
  readonly words: (cluster: string) => Words | undefined;
  readonly clock: () => number;
  readonly freshMs: number;
}

const statusRank = ({ status = 'fail' }: PageCluster): number => ['fail', 'warn', 'pass'].indexOf(status);
const alertRank = ({ severity, isClearing, isSilenced }: PageState['alerts'][number]): number =>
  (severity === 'page' ? 0 : 4) + (isClearing === true ? 2 : 0) + (isSilenced ? 1 : 0);

export class PageStream {
  readonly #clusters = new Map<string, { readonly history: PageHistory; readonly latest: Observation }>();
  /** Each reader with its query. */
  readonly #readers = new Map<ServerResponse, string>();
  readonly #sources: PageSources;
  #timer: NodeJS.Timeout | undefined;
  #ticksLeft = 0;

  constructor(sources: PageSources) {
    this.#sources = sources;
  }

  take(latest: Observation): void {
    const history = this.#clusters.get(latest.cluster)?.history ?? new PageHistory(this.#sources.words(latest.cluster));
    this.#clusters.set(latest.cluster, { history, latest });
    history.take(latest);
    this.#ticksLeft = 0;
  }

  /** False if too many read already. */
  open(response: ServerResponse): boolean {
    if (this.#readers.size >= MOST_READERS) return false;
    const query = /\?(.*)$/s.exec(response.req.url ?? '')?.[1] ?? '';
    if (this.#readers.size === 0) this.#timer = setInterval(() => this.#tick(), TICK_MS).unref();
    this.#readers.set(response, query);
    response.on('close', () => {
      this.#readers.delete(response);
      if (this.#readers.size === 0) clearInterval(this.#timer);
    });
    response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store', 'x-accel-buffering': 'no' });
    response.write(this.#event(query));
    return true;
  }

  #tick(): void {
    if (--this.#ticksLeft > 0) return;
    this.#ticksLeft = IDLE_TICKS;
    const events = new Map<string, string>();
    for (const [reader, query] of this.#readers) {
      if (reader.writableNeedDrain) continue;
      const event = getOrCreate(events, query, () => this.#event(query));
      reader.write(event);
    }
  }

  #event(query: string): string {
    const asked = new URLSearchParams(query);
    const named = asked.has('minutes') || asked.has('history') ? asked.getAll('history') : null;
    const rangeMs = 60_000 * Number(asked.get('minutes')) || WINDOW_MS;
    const nowMs = this.#sources.clock();
    const clusters = [...this.#clusters]
      .flatMap(([name, { history, latest }]) => {
        const cluster = history.over(named === null || named.includes(name) ? rangeMs : null);
        return cluster === null ? [] : [{ ...cluster, ...currentStatus(latest, nowMs, this.#sources.freshMs) }];
      })
      .sort((a, b) => statusRank(a) - statusRank(b) || worstFirst(a, b) || a.cluster.localeCompare(b.cluster, 'en', { numeric: true }));
    const places = new Map(clusters.map(({ cluster }, i) => [cluster, i]));
    const alerts = this.#sources
      .alerts()
      .map((alert) => ({ ...alert, isClearing: this.#isClearing(alert) }))
      .sort((a, b) => alertRank(a) - alertRank(b) || (places.get(a.cluster) ?? 0) - (places.get(b.cluster) ?? 0));
    return `data: ${JSON.stringify({ clusters, alerts, nowMs } satisfies PageState)}\n\n`;
  }

  /** An alert outlasts its trouble for a while, so that one that comes and goes is one alert. */
  #isClearing({ name, cluster, labels }: FiringAlert): boolean {
    const when = this.#sources.rules.find((rule) => rule.name === name)?.when;
    const troubles = this.#clusters.get(cluster)?.latest.troubles;
    if (when === undefined || !('trouble' in when) || troubles === undefined) return false;
    return !troubles.some(({ kind, nodes }) => kind === when.trouble && nodes.join(',') === (labels.nodes ?? ''));
  }
}
