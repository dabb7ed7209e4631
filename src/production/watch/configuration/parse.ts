/** Converts a value (from YAML or JSON) to what is to be watched, or throws one sentence that shows no secret. */
import { LightconeError } from '../../../base/core/index.ts';
import { Validator } from '../../../verdicts/scenario/index.ts';
import { EVERY_MS, TIMEOUT_MS } from '../polling/monitor.ts';
import { type AlertsConfiguration, type AlertsInput, alertsOf } from './alerts.ts';
import { type ClustersInput, clusterOf, type WatchedCluster } from './clusters.ts';
import { type HttpConfiguration, type HttpInput, httpOf } from './http.ts';
import { placed } from './placed.ts';
import { type RecordingConfiguration, type RecordingInput, recordingOf } from './recording.ts';
import { watchSchema } from './schema.ts';
import type { Secrets } from './secret.ts';

export interface WatchConfiguration {
  readonly everyMs: number;
  readonly timeoutMs: number;
  readonly clusters: readonly WatchedCluster[];
  readonly http?: HttpConfiguration;
  readonly alerts?: AlertsConfiguration;
  readonly recording?: RecordingConfiguration;
}

interface Input {
  readonly everyMs?: number;
  readonly timeoutMs?: number;
  readonly clusters: ClustersInput;
  readonly http?: HttpInput;
  readonly alerts?: AlertsInput;
  readonly recording?: RecordingInput;
}

/** A password may hold any sign, also an @ or a /. */
const WITH_PASSWORD = /:\/\/[^/@:]*:.*@|:\/\/.*[?&]password=/s;

/** Errors show the value that is wrong, so a password must be found before anything else is judged. */
function refusePasswords(value: unknown, path: string, source: string): void {
  const refuse = (): never => {
    const advice = 'write it to a file, and name that as `passwordFile`';
    throw new LightconeError('LC_WATCH', `${source}: \`${path}\` holds an address with a password: ${advice}`, { source, path });
  };
  if (typeof value === 'string' && WITH_PASSWORD.test(value)) refuse();
  if (typeof value === 'string' && value.includes('PRIVATE KEY-----'))
    throw new LightconeError('LC_WATCH', `${source}: \`${path}\` holds a private key: name its file as \`keyFile\``, { source, path });
  if (value === null || typeof value !== 'object') return;
  for (const [field, part] of Object.entries(value)) {
    if (WITH_PASSWORD.test(field)) refuse();
    refusePasswords(part, Array.isArray(value) ? `${path}[${field}]` : path === '' ? field : `${path}.${field}`, source);
  }
}

/** Throws LC_WATCH, and LC_FILE where a password cannot be read. */
export function parseWatch(value: unknown, source: string, secrets: Secrets): WatchConfiguration {
  refusePasswords(value, '', source);
  const validator = new Validator(source, 'LC_WATCH', 'the configuration');
  validator.check(watchSchema, value, '');
  const { everyMs = EVERY_MS, timeoutMs = TIMEOUT_MS, clusters, http, alerts, recording } = value as Input;
  if (Object.keys(clusters).length === 0) validator.refuse('clusters', 'must name one', clusters);
  return {
    everyMs,
    timeoutMs,
    ...(http === undefined ? {} : { http: httpOf(http, secrets, validator) }),
    ...(recording === undefined ? {} : { recording: recordingOf(recording) }),
    ...(alerts === undefined ? {} : { alerts: placed(source, 'alerts.to', () => alertsOf(alerts, secrets, validator)) }),
    clusters: Object.entries(clusters).map(([name, input]) =>
      placed(source, `clusters.${name}.servers`, () => clusterOf(name, input, { source, secrets, timeoutMs, validator })),
    ),
  };
}
