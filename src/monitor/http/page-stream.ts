/** The status page's connection: each look as one server-sent event. A client that reads too slowly misses some, and costs no memory. */
import type { ServerResponse } from 'node:http';
import type { FiringAlert } from '../alerts/alerting.ts';
import type { Observation } from '../observation.ts';
import { PageHistory, type PageState } from './page-state.ts';

const MOST_READERS = 50;

export class PageStream {
  readonly #clusters = new Map<string, PageHistory>();
  readonly #readers = new Set<ServerResponse>();
  readonly #alerts: () => readonly FiringAlert[];

  constructor(alerts: () => readonly FiringAlert[]) {
    this.#alerts = alerts;
  }

  take(observation: Observation): void {
    const history = this.#clusters.get(observation.cluster) ?? new PageHistory();
    this.#clusters.set(observation.cluster, history);
    history.take(observation);
    const ready = [...this.#readers].filter((reader) => !reader.writableNeedDrain);
    if (ready.length === 0) return;
    const event = this.#event();
    for (const reader of ready) reader.write(event);
  }

  /** False if too many read already. */
  open(response: ServerResponse): boolean {
    if (this.#readers.size >= MOST_READERS) return false;
    this.#readers.add(response);
    response.on('close', () => this.#readers.delete(response));
    response.writeHead(200, { 'content-type': 'text/event-stream', 'cache-control': 'no-store', 'x-accel-buffering': 'no' });
    response.write(this.#event());
    return true;
  }

  #event(): string {
    const clusters = [...this.#clusters.values()].flatMap(({ cluster }) => cluster ?? []);
    return `data: ${JSON.stringify({ clusters, alerts: this.#alerts() } satisfies PageState)}\n\n`;
  }
}
