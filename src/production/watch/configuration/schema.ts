/** The published JSON Schema of what `lightcone watch --config` reads. Each section has a file of its own, and a line here. */
import type { JsonSchema } from '../../../verdicts/scenario/index.ts';
import { EVERY_MS, TIMEOUT_MS } from '../polling/monitor.ts';
import { alertsSchema } from './alerts.ts';
import { clustersSchema } from './clusters.ts';
import { httpSchema } from './http.ts';
import { recordingSchema } from './recording.ts';

const ms = (description: string): JsonSchema => ({ type: 'integer', minimum: 10, maximum: 3_600_000, description });

export const watchSchema: JsonSchema = {
  $schema: 'https://json-schema.org/draft/2020-12/schema',
  $id: 'urn:lightcone:watch:1',
  title: 'Lightcone watch, version 1',
  type: 'object',
  description: 'which clusters are watched, and how; relative paths start in the folder of this file',
  properties: {
    watch: { const: 1, description: 'the version of this schema' },
    everyMs: { ...ms('the interval between observations'), default: EVERY_MS },
    timeoutMs: { ...ms('how long a server may take to answer'), default: TIMEOUT_MS },
    clusters: clustersSchema,
    http: httpSchema,
    alerts: alertsSchema,
    recording: recordingSchema,
  },
  required: ['watch', 'clusters'],
  additionalProperties: false,
};
