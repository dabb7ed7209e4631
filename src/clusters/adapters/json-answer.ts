/** Parses JSON that a system sent or stored. Other data are garbage, and leave the outcome of the request unknown. */
import type { Value } from '../../base/core/index.ts';
import { Broken } from './completion.ts';

/** Throws Broken with `NOT_JSON`. */
export function jsonAnswer(text: string): Value {
  try {
    return JSON.parse(text) as Value;
  } catch {
    throw new Broken('NOT_JSON', true);
  }
}
