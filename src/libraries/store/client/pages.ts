/** Reads a range of any size in pages, all at one revision. */
import { LightconeError } from '../../../base/core/index.ts';
import { etcdErrors, type KeyValue, methods, type RangeRequest, type RangeResponse } from '../messages/index.ts';
import { hasCode } from './failure.ts';
import type { Reply, Transport } from './transport.ts';

const FIRST_PAGE_KEYS = 128;
const MAX_PAGE_KEYS = 10_000;
const PAGE_BYTES = 4 * 1024 * 1024;

export function readRange(transport: Transport, request: RangeRequest, signal?: AbortSignal): Promise<Reply<RangeResponse>> {
  // A page may be slow because it is large, and would be no faster at another member.
  const attemptMs = request.range_end === undefined ? undefined : transport.settings.timeoutMs * 0.7;
  return transport.request(methods.range, request, { kind: 'read', local: request.serializable, signal, attemptMs });
}

/** After a fail-over, a member may not have the revision yet. A linearizable read waits for it. */
export async function readCaughtUp(transport: Transport, request: RangeRequest, signal?: AbortSignal): Promise<Reply<RangeResponse>> {
  try {
    return await readRange(transport, request, signal);
  } catch (error) {
    if (!request.serializable || !hasCode(error, 'LC_REFUSED') || error.data.reason !== etcdErrors.futureRevision.message) throw error;
    return readRange(transport, { ...request, serializable: false }, signal);
  }
}

/** Yields at least one page. Throws LC_COMPACTED if the revision is compacted meanwhile. */
export async function* readPages(transport: Transport, range: RangeRequest, signal?: AbortSignal): AsyncGenerator<Reply<RangeResponse>> {
  let limit = FIRST_PAGE_KEYS;
  let page = await readRange(transport, { ...range, limit }, signal);
  const { clusterId } = page;
  const revision = range.revision ?? page.revision;
  for (;;) {
    yield page;
    const { kvs = [], more } = page.response;
    if (!more || kvs.length === 0) return;
    const bytes = kvs.reduce((sum, { key = '', value = '' }) => sum + key.length + value.length, 0);
    limit = Math.min(MAX_PAGE_KEYS, 4 * limit, Math.ceil((PAGE_BYTES * kvs.length) / bytes));
    page = await readCaughtUp(transport, { ...range, key: `${kvs.at(-1)?.key}\0`, limit, revision }, signal);
    if (page.clusterId !== clusterId) throw new LightconeError('LC_REPLACED', 'another cluster answered in the middle of a paged read');
  }
}

/** All pages as one reply, with the header of the first. It starts again if a compaction overtakes it. */
export async function readAll(transport: Transport, range: RangeRequest, signal?: AbortSignal): Promise<Reply<RangeResponse>> {
  if (range.range_end === undefined) return readRange(transport, range, signal);
  for (let attempt = 1; ; attempt++) {
    const kvs: KeyValue[] = [];
    let first: Reply<RangeResponse> | undefined;
    try {
      for await (const page of readPages(transport, range, signal)) {
        first ??= page;
        kvs.push(...(page.response.kvs ?? []));
      }
      return { ...(first as Reply<RangeResponse>), response: { kvs } };
    } catch (error) {
      if (!hasCode(error, 'LC_COMPACTED') || range.revision !== undefined || attempt === 3) throw error;
    }
  }
}
