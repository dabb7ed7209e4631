/** The section `recording`: where what was seen is kept, how long, and how much of it. */
import type { JsonSchema } from '../../../verdicts/scenario/index.ts';
import { text } from './secret.ts';

const HOUR_MS = 3_600_000;
const MEGABYTE = 1_000_000;

export interface RecordingInput {
  readonly folder: string;
  readonly hours?: number;
  readonly megabytes?: number;
}

export const recordingSchema: JsonSchema = {
  type: 'object',
  description: 'where the watch keeps what it sees, for `watch export`; default: off',
  properties: {
    folder: text('a folder of its own'),
    hours: { type: 'number', minimum: 1, maximum: 8760, description: 'how long', default: 24 },
    megabytes: {
      type: 'number',
      minimum: 1,
      maximum: 1_000_000,
      description: 'the size limit; the oldest data are deleted first',
      default: 256,
    },
  },
  required: ['folder'],
  additionalProperties: false,
};

export interface RecordingConfiguration {
  readonly folder: string;
  readonly keepMs: number;
  readonly mostBytes: number;
}

export const recordingOf = ({ folder, hours = 24, megabytes = 256 }: RecordingInput): RecordingConfiguration => ({
  folder,
  keepMs: hours * HOUR_MS,
  mostBytes: megabytes * MEGABYTE,
});
