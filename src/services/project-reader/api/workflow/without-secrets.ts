/** Keeps the secrets that a service has put into its answers or its description out of the generated code. */
import { literal, rewrite } from './expressions.ts';
import type { Workflow } from './workflow.ts';

/** A weak password may be an ordinary word, such as a choice of a field or a part of a path. */
const ORDINARY = /^([\p{L} ]{0,12}|\/[\w/.?=&-]*)$/u;

/** Only values and reasons are redacted, so the code stays valid. */
export function withoutSecrets(workflow: Workflow, redact: (text: string) => string): Workflow {
  const hide = (_key: string, value: unknown): unknown => (typeof value === 'string' && !ORDINARY.test(value) ? redact(value) : value);
  const hidden = rewrite(workflow, (part) => (part.kind === 'literal' ? literal(JSON.parse(JSON.stringify(part.value), hide)) : undefined));
  return { ...hidden, omitted: hidden.omitted.map((operation) => ({ ...operation, reason: redact(operation.reason) })) };
}
