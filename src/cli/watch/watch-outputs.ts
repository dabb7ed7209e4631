/** Where `lightcone watch` hands what it observes, besides the terminal: HTTP, and those who are told of alerts. */
import {
  Alerting,
  type FiringAlert,
  httpReceiver,
  jsonLines,
  logLines,
  ObjectiveWatch,
  type Observation,
  parseHttpAddress,
  type Receiver,
  type ReceiverKind,
  Recorder,
  receiverKinds,
  rulesWith,
  startWatchServer,
  type WatchConfiguration,
  type WatchServer,
} from '../../production/watch/index.ts';
import { type Arguments, suggestion, usageError } from '../shell/arguments.ts';
import { secretText } from '../shell/secret.ts';
import type { Io, Option } from '../shell/verb.ts';
import { alertState, alertStateOption } from './watch-alert-state.ts';

export interface Output {
  take(observation: Observation): void;
  close(): Promise<void>;
}

export const outputOptions: readonly Option[] = [
  {
    name: 'http',
    kind: 'text',
    value: 'PORT',
    summary:
      'show a live page, and answer /metrics (Prometheus), /livez, /readyz and /health/consensus; HOST:PORT: for other machines, too, with a token',
    excludes: ['once'],
  },
  {
    name: 'http-token',
    kind: 'text',
    value: 'SECRET',
    summary: 'the token that requests must send: env:NAME or file:PATH; default: env:LIGHTCONE_HTTP_TOKEN if that is set',
  },
  {
    name: 'alert',
    kind: 'text',
    value: 'KIND=URL',
    summary: `also send alerts to ${receiverKinds.join(', ')}; the URL may be env:NAME or file:PATH`,
    repeats: true,
    excludes: ['once'],
  },
  alertStateOption,
  {
    name: 'record',
    kind: 'text',
    value: 'FOLDER',
    summary: 'keep what is seen for 24 hours, in at most 256 MB; `watch export` reads it',
    excludes: ['once'],
  },
  {
    name: 'url',
    kind: 'text',
    value: 'URL',
    summary: 'where others reach this watch, for links in alerts; default: the address of --http',
  },
];

function httpToken(args: Arguments, io: Io): string | null {
  const given = args.text('http-token');
  if (given === undefined) return io.environment.LIGHTCONE_HTTP_TOKEN ?? null;
  if (!/^(env|file):/.test(given)) throw usageError('--http-token takes env:NAME or file:PATH: others can read arguments');
  return secretText(given, io);
}

async function openHttp(
  args: Arguments,
  { http, alerts, clusters, everyMs, timeoutMs }: WatchConfiguration,
  firing: () => readonly FiringAlert[],
  io: Io,
): Promise<WatchServer | null> {
  const given = args.text('http');
  const address = given === undefined ? http : parseHttpAddress(given);
  if (address === undefined && args.has('http-token')) throw usageError('--http-token needs --http PORT');
  if (address === undefined) return null;
  const token = httpToken(args, io) ?? http?.token ?? null;
  const server = await startWatchServer({
    host: address.host,
    port: address.port,
    token,
    lookMs: Math.max(everyMs, timeoutMs),
    rules: rulesWith(alerts?.rules ?? []),
    alerts: firing,
    words: (cluster) => clusters.find(({ name }) => name === cluster)?.system.words,
  });
  io.err(`HTTP: ${server.url}`);
  return server;
}

function receiver(given: string, io: Io): Receiver {
  const [, kind = given, address] = /^([^=]*)=(.+)$/s.exec(given) ?? [];
  const isKind = (text: string): text is ReceiverKind => receiverKinds.some((each) => each === text);
  // An address for alerts may be a secret.
  if (/\W/.test(kind)) throw usageError(`--alert takes KIND=URL; the kinds are ${receiverKinds.join(', ')}`);
  if (!isKind(kind)) throw usageError(`--alert does not know ${JSON.stringify(kind)}; ${suggestion(kind, receiverKinds)}`);
  if (address === undefined) throw usageError(`--alert ${kind} needs an address: ${kind}=URL`);
  return httpReceiver(kind, secretText(address, io));
}

/** Standard output: one line for each alert, as soon as it begins or is over. */
const terminal = (args: Arguments, io: Io): Receiver => ({
  name: 'standard output',
  groupMs: 0,
  async send(group, nowMs) {
    for (const line of (args.has('json') ? jsonLines : logLines)(group, nowMs)) io.out(line);
  },
});

/** Says first what was not seen since the last time. */
function openRecorder(args: Arguments, { recording, everyMs }: WatchConfiguration, io: Io): Recorder | null {
  const folder = args.text('record') ?? recording?.folder;
  return folder === undefined ? null : new Recorder({ ...recording, folder, everyMs, tell: io.err });
}

/** Options go before the configuration. */
export async function openOutputs(args: Arguments, configuration: WatchConfiguration, io: Io): Promise<Output> {
  const { http, alerts, clusters } = configuration;
  const receivers = [terminal(args, io), ...(alerts?.receivers ?? []), ...args.texts('alert').map((given) => receiver(given, io))];
  const state = alertState(args, configuration, io);
  let alerting: Alerting | null = null;
  const recorder = openRecorder(args, configuration, io);
  const server = await openHttp(args, configuration, () => alerting?.firing() ?? [], io).catch(async (error) => {
    await recorder?.close();
    throw error;
  });
  const pages = args.text('url') ?? http?.url ?? server?.url ?? null;
  const { objective: _objective, ...rules } = alerts ?? {};
  const told = new Alerting({ ...rules, ...state, receivers, pages, failed: io.err });
  alerting = told;
  const objective = new ObjectiveWatch(alerts?.objective, alerts?.silences);
  return {
    take(seen) {
      const observation = objective.judged(seen);
      told.take(observation);
      server?.take(observation);
      recorder?.take(observation);
      clusters.find(({ name }) => name === observation.cluster)?.statusTable?.take(observation, io.err);
    },
    async close() {
      await Promise.all([told.close(), server?.close(), recorder?.close(), ...clusters.map(({ statusTable }) => statusTable?.close())]);
    },
  };
}
