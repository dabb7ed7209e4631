/** What the playground says about a run up to the playhead, in the names that are on its screen. */
import { nameOf, type RecordedViolation, type Recording } from '../../../src/verdicts/report/index.ts';
import { contradictionOf, type Verdict, verdictAt } from '../../shared/caption.ts';
import type { LabProtocol } from './lab-protocol.ts';
import type { StoryRun } from './story.ts';

export interface Finding extends Omit<Verdict, 'violation'> {
  /** What went wrong, if anything. */
  readonly sentence?: string;
  readonly marked?: readonly number[];
}

/** Checkers number keys, clients and games. The playground shows only servers and one key, x. */
function sentenceOf({ invariant, message }: RecordedViolation, recording: Recording): string {
  const byServer = (whole: string, value: string): string => {
    const write = recording.operations.find(({ text }) => text === `write ${value}`);
    return write === undefined ? whole : whole.replace(/to p\d+$/, `by ${nameOf(recording, write.node)}`);
  };
  const shown = message
    .replace(/\bgame [\d.]+: /, '')
    .replace(/write 0=(\d+) was acknowledged to p\d+/g, byServer)
    .replace(/\bp\d+\b/g, 'a client')
    .replace(/\b(read|write) 0=/gi, '$1 x\u00a0=\u00a0');
  return contradictionOf({ invariant, message: shown }, recording);
}

export function findingAt(protocol: LabProtocol, { recording, result, endUs }: StoryRun, atUs: number): Finding {
  const { violation, ...verdict } = verdictAt(recording, atUs, result.verdict === 'unknown' && atUs >= endUs);
  if (violation !== null) return { ...verdict, sentence: sentenceOf(violation, recording), marked: violation.operations };
  const harm = protocol.harm?.(recording);
  if (harm !== undefined && harm.atUs <= atUs)
    return { verdict: 'unknown', text: `No promise: ${harm.name}`, sentence: harm.sentence, marked: harm.operations };
  return protocol.hasNoRules === true ? { verdict: 'unknown', text: 'No rule is checked' } : verdict;
}

/** The part of a recording that captions tell of. */
export const captioned = ({ captionsByState }: LabProtocol, recording: Recording): Recording =>
  captionsByState === true ? { ...recording, operations: [] } : recording;
