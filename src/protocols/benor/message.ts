/**
 * The messages of a round: a process first reports the bit that it holds, then proposes the bit that most processes
 * hold, if there is one.
 */
import { type Schema, schema } from '../../base/core/index.ts';

export type Bit = 0 | 1;

export interface BenOrMessage {
  readonly type: 'report' | 'propose';
  /** The round, from 1. */
  readonly round: number;
  /** The bit. 2 means none: no bit had a majority. */
  readonly value: number;
}

export const messageSchema: Schema<BenOrMessage> = schema.struct<BenOrMessage>({
  type: schema.oneOf('report', 'propose'),
  round: schema.uint,
  value: schema.uint,
});
