/**
 * The results of tasks as bytes. Goals and notes quote requests, which may hold a secret of an env file, and redacted goals
 * would no longer match. So a result is encrypted with the key of the fingerprint (AES-256-GCM). Only a machine with the
 * same files can read a result or write one, and it counts only for its own task.
 */
import { createCipheriv, createDecipheriv, randomBytes } from 'node:crypto';
import { deserialize, serialize } from 'node:v8';
import type { CampaignResult } from '../../../../simulator/index.ts';
import type { Refusal, UnitReport } from '../../../race-search/index.ts';
import type { SeedsResult } from '../seeds/seeds.ts';
import { amount, counts, fields, flag, listOf, nullable, optional, type Shape, text } from './shapes.ts';

export interface PortionResult {
  /** The `surveyDigest` of the worker. */
  readonly survey: string;
  readonly reports: readonly UnitReport[];
}

type Evidence = NonNullable<CampaignResult['evidence']>;

const CIPHER = 'aes-256-gcm';
const [NONCE_BYTES, TAG_BYTES] = [12, 16];

export const isSeedResult = fields<SeedsResult>({
  runs: (runs) => runs === 1,
  steps: amount,
  acknowledged: amount,
  simulatedUs: amount,
  // The asking machine runs a failing seed itself.
  failures: listOf(() => false),
  coverage: counts,
  stalled: counts,
  evidence: fields<Evidence>({
    passed: amount,
    empty: counts,
    open: counts,
    faults: counts,
    limits: listOf(text),
    unchecked: optional(fields<NonNullable<Evidence['unchecked']>>({ seed: amount, reason: text })),
    reads: optional(
      fields<NonNullable<Evidence['reads']>>({
        invoked: amount,
        acknowledged: amount,
        observations: amount,
        found: optional(amount),
        errors: counts,
      }),
    ),
  }),
  unsteady: optional(amount),
});

export const isPortionResult = fields<PortionResult>({
  survey: text,
  reports: listOf(
    fields<UnitReport>({
      findings: listOf(text),
      hasReview: flag,
      experiments: amount,
      missedSteps: amount,
      hasLostLogin: flag,
      gaps: listOf(fields<UnitReport['gaps'][number]>({ text, crash: nullable(text) })),
      limits: listOf(text),
      unusedPatterns: listOf(text),
      refusals: listOf(fields<Refusal>({ operation: text, instance: amount, status: nullable(amount) })),
    }),
  ),
});

export function sealResult(key: Buffer, task: string, result: SeedsResult | PortionResult): Buffer {
  const nonce = randomBytes(NONCE_BYTES);
  const cipher = createCipheriv(CIPHER, key, nonce).setAAD(Buffer.from(task));
  const content = Buffer.concat([cipher.update(serialize(result)), cipher.final()]);
  return Buffer.concat([nonce, cipher.getAuthTag(), content]);
}

/** Null if the bytes are damaged, or of another key, task or shape. */
export function openResult<T>(key: Buffer, task: string, bytes: Uint8Array, shape: Shape): T | null {
  try {
    const decipher = createDecipheriv(CIPHER, key, bytes.subarray(0, NONCE_BYTES), { authTagLength: TAG_BYTES });
    decipher.setAAD(Buffer.from(task)).setAuthTag(bytes.subarray(NONCE_BYTES, NONCE_BYTES + TAG_BYTES));
    const value: unknown = deserialize(Buffer.concat([decipher.update(bytes.subarray(NONCE_BYTES + TAG_BYTES)), decipher.final()]));
    return shape(value) ? (value as T) : null;
  } catch {
    return null;
  }
}
