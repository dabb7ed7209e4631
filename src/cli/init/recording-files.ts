/** What `init program --har` writes besides the start of the services: the recording, and the field that names it. */
import { basename } from 'node:path';
import { MOST_OPERATIONS } from '../../services/definition/index.ts';
import type { HarReplay, RenderedWorkflow } from '../../services/project-reader/index.ts';
import { formatHar } from '../../services/recording/index.ts';
import { sourceOf } from './source-text.ts';
import type { Files } from './templates.ts';

export const recordingPathOf = (definition: string): string => definition.replace(/\.mjs$/, '.recording.har');

export const recordingFiles = (definition: string, replay: HarReplay | undefined): Files =>
  replay === undefined ? {} : { [recordingPathOf(definition)]: formatHar(replay.recording) };

/** Null without a recording. In one with too many operations, the repeats of each request are skipped. Their names end in a number. */
export function recordingField(definition: string, replay: HarReplay | undefined): RenderedWorkflow | null {
  if (replay === undefined) return null;
  const repeats = replay.requests.length > MOST_OPERATIONS ? replay.requests.filter(({ name }) => /\d$/.test(name)) : [];
  const skip = [...new Set(repeats.map(({ name }) => name.replace(/(\d)\d*$/, '$1*')))];
  const field = sourceOf({ file: `./${basename(recordingPathOf(definition))}`, skip }, '  ');
  return {
    imports: [],
    helpers: '',
    fields: `  // Each request of this file that writes is an operation. \`skip\` names those to leave out.\n  recording: ${field},\n`,
  };
}
