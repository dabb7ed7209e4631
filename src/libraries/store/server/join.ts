/** Adds a member to a running cluster, through the JSON API of its members. */

import * as http from 'node:http';
import * as https from 'node:https';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { LightconeError } from '../../../base/core/index.ts';
import { performance } from '../../../base/node/real-time.ts';
import { fromJson, toJson } from '../etcd/index.ts';
import type { MemberBootstrap, MemberTls } from '../member/index.ts';
import { type ClusterMember, type Method, methods } from '../messages/index.ts';

const CALL_TIMEOUT_MS = 10_000;
const CHECK_TIMEOUT_MS = 2000;
const JOIN_TIMEOUT_MS = 20_000;
const RETRY_MS = 250;

/** etcd has no such page. It answers the same calls, but its members speak another protocol among themselves. */
const PRODUCT_PATH = '/health/consensus';

class Peer {
  readonly #url: string;
  readonly #tls: MemberTls | undefined;
  readonly #timeoutMs: number;

  constructor(url: string, tls: MemberTls | undefined, timeoutMs = CALL_TIMEOUT_MS) {
    this.#timeoutMs = timeoutMs;
    this.#url = url;
    this.#tls = tls;
  }

  async fetch(path: string, body?: string): Promise<{ status: number; body: string }> {
    const options = { ...this.#tls, method: body ? 'POST' : 'GET', agent: false, signal: AbortSignal.timeout(this.#timeoutMs) };
    const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
      (this.#url.startsWith('https:') ? https : http).request(new URL(path, this.#url), options, resolve).on('error', reject).end(body);
    });
    return { status: response.statusCode ?? 0, body: await text(response) };
  }

  async call<Request extends object, Response extends object>(method: Method<Request, Response>, request: Request): Promise<Response> {
    const { status, body } = await this.fetch(method.jsonPaths[0] as string, JSON.stringify(toJson(method.request, request)));
    const json = JSON.parse(body) as { message?: string };
    if (status !== 200) throw new Error(json.message ?? `HTTP status ${status}`);
    return fromJson(method.response, json);
  }
}

/** It can be repeated after any step. */
async function addThrough(peer: Peer, peerUrl: string, log: (line: string) => void): Promise<MemberBootstrap> {
  const listed = await peer.call(methods.memberList, { linearizable: true });
  let members = listed.members ?? [];
  const findOwn = (): ClusterMember | undefined => members.find(({ peerURLs }) => peerURLs?.includes(peerUrl));
  const earlier = findOwn();
  // A member that has run at this address and lost its folder has forgotten its votes. Only a new member may take its place.
  if (earlier?.name) {
    await peer.call(methods.memberRemove, { ID: earlier.ID });
    log(`removed the member ${earlier.name} (id ${earlier.ID}), whose folder is gone`);
  }
  if (earlier === undefined || earlier.name)
    members = (await peer.call(methods.memberAdd, { peerURLs: [peerUrl], isLearner: true })).members ?? [];
  return {
    clusterId: listed.header?.cluster_id ?? 0n,
    id: Number(findOwn()?.ID),
    join: true,
    members: members.map(({ ID, name = '', peerURLs = [], clientURLs = [], isLearner = false }) => ({
      id: Number(ID),
      name,
      peerUrl: peerURLs[0] ?? '',
      clientUrls: clientURLs,
      learner: isLearner,
    })),
  };
}

/** Throws if one of `urls` answers for another cluster. Members that do not answer quickly are left out. */
export async function checkSameCluster(urls: readonly string[], clusterId: bigint, dir: string, tls: MemberTls | undefined): Promise<void> {
  const check = async (url: string): Promise<void> => {
    const status = await new Peer(url, tls, CHECK_TIMEOUT_MS).call(methods.status, {}).catch(() => undefined);
    if ((status?.header?.cluster_id ?? clusterId) !== clusterId)
      throw new LightconeError(
        'LC_USAGE',
        `${dir} belongs to another store than ${url}: leave out --join to start it, or join from another folder`,
        { url },
      );
  };
  await Promise.all(urls.map(check));
}

/** The new member is a learner, so the quorum does not depend on it before it has caught up. */
export async function joinCluster(
  urls: readonly string[],
  peerUrl: string,
  tls: MemberTls | undefined,
  log: (line: string) => void,
): Promise<MemberBootstrap> {
  if (urls.length === 0) throw new LightconeError('LC_FILE', 'the only member has lost its folder: restore a backup into a new folder');
  const untilMs = performance.now() + JOIN_TIMEOUT_MS;
  for (let attempt = 0; ; attempt++) {
    const url = urls[attempt % urls.length] as string;
    const peer = new Peer(url, tls);
    try {
      if ((await peer.fetch(PRODUCT_PATH)).status !== 404) return await addThrough(peer, peerUrl, log);
    } catch (error) {
      const reason = (error as NodeJS.ErrnoException).code ?? (error as Error).message;
      const advice = /learner/.test(reason)
        ? 'let the other new member catch up, or remove it'
        : 'check the URL and the certificates, and that most members are running';
      if (performance.now() > untilMs)
        throw new LightconeError('LC_MEMBERSHIP', `cannot join through ${url} (${reason}): ${advice}`, { url });
      await sleep(RETRY_MS);
      continue;
    }
    throw new LightconeError('LC_USAGE', `${url} is not a member of a Lightcone store: to move data from or to etcd, use \`config copy\``, {
      url,
    });
  }
}
