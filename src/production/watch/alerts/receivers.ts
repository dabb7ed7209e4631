/** Those who can be told of alerts. Only the address that was given is contacted: no redirection is followed. */
import { unescape as decoded } from 'node:querystring';
import { LightconeError } from '../../../base/core/index.ts';
import type { Receiver } from './delivery.ts';
import { type AlertGroup, alertmanagerBody, slackBody, webhookBody } from './formats.ts';

const TIMEOUT_MS = 4000;
const REPEAT_MS = 60_000;
/** Prometheus takes the same: an alert outlives three repetitions that are lost. */
const OUTLIVES = 4;

export type ReceiverKind = 'alertmanager' | 'webhook' | 'slack';
export const receiverKinds: readonly ReceiverKind[] = ['alertmanager', 'webhook', 'slack'];

interface Target {
  readonly url: URL;
  readonly authorization: { readonly authorization?: string };
}

/** A login in the address becomes a header. Throws LC_USAGE, without showing the address, which may be a secret. */
function targetOf(kind: ReceiverKind, address: string): Target {
  const url = URL.canParse(address) ? new URL(address) : null;
  if (url === null || !/^https?:$/.test(url.protocol))
    throw new LightconeError('LC_USAGE', `the address for alerts to ${kind} is not an HTTP URL: write https://HOST/PATH`, { kind });
  // A % without two digits stands for itself.
  const login = [url.username, url.password].map((part) => decoded(part)).join(':');
  [url.username, url.password] = ['', ''];
  return { url, authorization: login === ':' ? {} : { authorization: `Basic ${Buffer.from(login).toString('base64')}` } };
}

async function post({ url, authorization }: Target, body: unknown): Promise<void> {
  let status: number;
  try {
    const response = await fetch(url, {
      method: 'POST',
      redirect: 'manual',
      body: JSON.stringify(body),
      signal: AbortSignal.timeout(TIMEOUT_MS),
      headers: { 'content-type': 'application/json', ...authorization },
    });
    await response.body?.cancel();
    status = response.status;
  } catch (error) {
    const { name, cause } = error as { readonly name: string; readonly cause?: { readonly code?: string } };
    throw new LightconeError(
      'LC_TIMEOUT',
      name === 'TimeoutError' ? 'no answer in time' : `no connection (${cause?.code ?? name})`,
      {},
      error,
    );
  }
  if (status < 200 || status > 299) throw new LightconeError('LC_ENVIRONMENT', `it answers with status ${status}`, { status });
}

/** Creates a receiver that posts alerts. Throws LC_USAGE for an invalid address. */
export function httpReceiver(kind: ReceiverKind, address: string): Receiver {
  const target = targetOf(kind, address);
  if (kind !== 'alertmanager') {
    const bodyOf = kind === 'slack' ? slackBody : webhookBody;
    return { name: kind, wantsWholeGroup: kind === 'webhook', send: (group) => post(target, bodyOf(group)) };
  }
  const api = { ...target, url: new URL('api/v2/alerts', `${target.url.href.replace(/\/$/, '')}/`) };
  const send = (group: AlertGroup, nowMs: number): Promise<void> => post(api, alertmanagerBody(group, nowMs + OUTLIVES * REPEAT_MS));
  return { name: kind, repeatMs: REPEAT_MS, send };
}
