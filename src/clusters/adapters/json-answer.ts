/** Parses JSON that a system sent or stored. Other data are garbage, and leave the outcome of the request unknown. */
import type { Value } from '../../base/core/index.ts';
import { Broken } from './completion.ts';

export type Json = { readonly [field: string]: unknown };

export const object = (value: unknown): Json => (value !== null && typeof value === 'object' ? (value as Json) : {});

/** Throws Broken with `NOT_JSON`. */
export function jsonAnswer(text: string): Value {
  try {
    return JSON.parse(text) as Value;
  } catch {
    throw new Broken('NOT_JSON', true);
  }
}
