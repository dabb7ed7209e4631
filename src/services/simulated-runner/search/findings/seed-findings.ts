/** Turns the failure of a seed into a finding, whose name depends on its cause alone. */
import type { Failure } from '../../../../simulator/index.ts';
import { crashName, joinName, nameWords } from '../../../race-search/index.ts';
import { type DeadlockFacts, factsOf, type SeenViolation } from '../../run/violations.ts';
import type { Finding } from '../finding.ts';

/** The first line of `assert.ok` without a message. The expression follows. */
const FALSY_EXPRESSION = /^The expression evaluated to a falsy value:\s+(assert(\.ok)?\()?/;

const errorWords = (error: string): string => nameWords(error.replace(FALSY_EXPRESSION, '')) || 'failed';

type Classification = Pick<Finding, 'kind' | 'name' | 'aliases'> & { readonly deadlockTables?: readonly string[] };

export function classifyDeadlock({ subjects, tables }: Pick<DeadlockFacts, 'subjects' | 'tables'>): Classification {
  const [name = '', ...aliases] = subjects.map((subject) => `error:deadlock:${subject}`);
  return { kind: 'error', name, ...(aliases.length > 0 && { aliases }), deadlockTables: tables };
}

export function classifyViolation(violation: SeenViolation): Classification {
  const facts = factsOf(violation);
  const { kind } = facts;
  switch (kind) {
    case 'program-ended':
      return { kind: 'crash', name: crashName(facts.service, facts.error) };
    case 'stays-down':
      // Users have accepted the name without a service for the workers of a cluster.
      return { kind, name: facts.isOfWorker === true ? kind : joinName(kind, facts.service) };
    case 'broken':
    case 'calendar':
      return { kind, name: `${kind}:${facts.operation}` };
    case 'check':
    case 'assertion':
      return { kind, name: `${kind}:${errorWords(facts.error)}` };
    case 'upgrade':
      return { kind, name: `${kind}:${facts.name}` };
    case 'deadlock':
      return classifyDeadlock(facts);
    case 'other':
      if (violation.invariant === 'node-failed') return { kind: 'error', name: `error:${errorWords(facts.text)}` };
      return { kind: 'check', name: `check:${violation.invariant}` };
  }
}

export const nameOfViolation = (violation: SeenViolation): string => classifyViolation(violation).name;

export function findingOfSeed(failure: Failure): Finding {
  const violation = failure.result.violation ?? { invariant: '', message: '' };
  const [summary = '', ...details] = factsOf(violation).text.split('\n');
  return { ...classifyViolation(violation), summary, details, failure, origin: 'seed' };
}
