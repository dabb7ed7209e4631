/** etcd's Watch service: the streams, on each of which a client creates and cancels watchers and asks for their progress. */
import {
  type ErrorStatus,
  etcdErrors,
  methods,
  type WatchCreateRequest,
  type WatchRequest,
  type WatchResponse,
} from '../messages/index.ts';
import type { Keyspace } from '../state/index.ts';
import { type ResponseStream, type Route, type StreamHandler, streaming } from './routes.ts';
import { type Watcher, Watchers } from './watchers.ts';

/** Stands for all watchers of a stream in a progress report, and for none in a refusal. */
const NO_WATCH_ID = -1n;
const MAX_WATCHERS = 200_000;

interface WatchStream {
  readonly responses: ResponseStream<WatchResponse>;
  readonly watchers: Map<bigint, Watcher>;
  nextId: bigint;
}

export class WatchService {
  readonly watchers: Watchers;
  watcherCount = 0;
  readonly #streams = new Set<WatchStream>();
  /** Streams that asked for their progress while a watcher was behind. */
  readonly #owedProgress = new Set<WatchStream>();

  constructor(keys: Keyspace) {
    this.watchers = new Watchers(keys);
    this.watchers.onProgress = () => {
      for (const stream of this.#owedProgress) this.#answerProgress(stream);
    };
  }

  routes(): Route[] {
    return [streaming(methods.watch, (responses) => this.open(responses))];
  }

  /** Tells idle watchers that asked for it how far the store has come. */
  notifyProgress(): void {
    for (const { responses, watchers } of this.#streams)
      for (const watcher of watchers.values()) {
        if (watcher.request.progress_notify && !watcher.hadEvents && !responses.congested && this.watchers.isUpToDate(watcher))
          responses.send({ header: { revision: this.watchers.revision }, watch_id: watcher.id });
        watcher.hadEvents = false;
      }
  }

  /** Ends the streams whose clients would rather try another member than wait for a leader. */
  endWithoutLeader(): void {
    for (const { responses } of this.#streams) if (responses.needsLeader) responses.end(etcdErrors.noLeader);
  }

  endAll(error: ErrorStatus): void {
    for (const { responses } of this.#streams) responses.end(error);
  }

  open(responses: ResponseStream<WatchResponse>): StreamHandler<WatchRequest> {
    const stream: WatchStream = { responses, watchers: new Map(), nextId: 0n };
    this.#streams.add(stream);
    return {
      receive: ({ create_request: create, cancel_request: cancel, progress_request: progress }) => {
        this.watchers.flush();
        if (create) this.#create(stream, create);
        else if (cancel) this.#cancel(stream, cancel.watch_id ?? 0n);
        else if (progress) this.#answerProgress(stream);
      },
      requestsEnded() {},
      drained: () => {
        for (const watcher of stream.watchers.values()) this.watchers.resume(watcher);
      },
      closed: () => {
        for (const watcher of stream.watchers.values()) this.#remove(stream, watcher);
        this.#streams.delete(stream);
        this.#owedProgress.delete(stream);
      },
    };
  }

  #refusal(stream: WatchStream, { key = '', range_end: end, start_revision: start = 0, watch_id: id }: WatchCreateRequest): string | null {
    if (start < 0) return etcdErrors.compacted.message;
    if (end && end !== '\0' && key >= end) return 'mvcc: watcher range is empty';
    if (id && (id === NO_WATCH_ID || stream.watchers.has(id))) return 'mvcc: duplicate watch ID provided on the WatchStream';
    return this.watcherCount >= MAX_WATCHERS ? `this member has ${MAX_WATCHERS} watchers already` : null;
  }

  #create(stream: WatchStream, given: WatchCreateRequest): void {
    const { responses } = stream;
    const request = { ...given, key: given.key || '\0' };
    const header = { revision: this.watchers.revision };
    const reason = this.#refusal(stream, request);
    if (reason !== null) {
      responses.send({ header, watch_id: NO_WATCH_ID, created: true, canceled: true, cancel_reason: reason });
      return;
    }
    while (!request.watch_id && stream.watchers.has(stream.nextId)) stream.nextId++;
    const id = request.watch_id || stream.nextId++;
    const watcher: Watcher = {
      id,
      request,
      responses,
      next: request.start_revision || header.revision + 1,
      hadEvents: false,
      compacted: (revision) => {
        this.#remove(stream, watcher);
        // The revision of the header must not suggest that the watcher has come that far.
        responses.send({ header: { revision: 0 }, watch_id: id, canceled: true, compact_revision: revision });
      },
    };
    stream.watchers.set(id, watcher);
    this.watcherCount++;
    responses.send({ header, watch_id: id, created: true });
    this.watchers.add(watcher);
  }

  #cancel(stream: WatchStream, id: bigint): void {
    const watcher = stream.watchers.get(id);
    if (watcher === undefined) return;
    this.#remove(stream, watcher);
    stream.responses.send({ watch_id: id, canceled: true });
  }

  #remove(stream: WatchStream, watcher: Watcher): void {
    this.watchers.remove(watcher);
    if (stream.watchers.delete(watcher.id)) this.watcherCount--;
  }

  #answerProgress(stream: WatchStream): void {
    for (const watcher of stream.watchers.values())
      if (!this.watchers.isUpToDate(watcher)) {
        this.#owedProgress.add(stream);
        return;
      }
    this.#owedProgress.delete(stream);
    stream.responses.send({ header: { revision: this.watchers.revision }, watch_id: NO_WATCH_ID });
  }
}
