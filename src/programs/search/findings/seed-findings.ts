/** Turns the failure of a seed into a finding, whose name depends on its cause alone. */

import { crashName, type FindingKind, joinName, nameWords } from '../../../comparison/index.ts';
import type { Failure } from '../../../simulation/index.ts';
import { EDGE_FAILURE, operationAtEdge } from '../../run/operations/edge-failure.ts';
import { signatureOf } from '../../run/operations/final-check.ts';
import { brokenOperation } from '../../run/operations/probe.ts';
import { parseViolation, UPGRADE } from '../../run/rollout/oracle/judge.ts';
import type { SurvivedViolation } from '../../run/survived-violations.ts';
import { type Finding } from '../finding.ts';
import type { SearchedProgram } from '../searched-program.ts';

/** The first line of `assert.ok` without a message. The expression follows. */
const FALSY_EXPRESSION = /^The expression evaluated to a falsy value:\s+(assert(\.ok)?\()?/;

const serviceOf = ({ program }: SearchedProgram, instance: string | undefined): string =>
  program.instances?.find(({ name }) => name === instance?.split('/', 1)[0])?.service ?? 'default';

function assertionWords(text: string): string {
  const withoutPlace = text.slice(0, text.length - signatureOf(text).length);
  return nameWords(withoutPlace.replace(FALSY_EXPRESSION, '')) || 'failed';
}

const textOf = ({ invariant, message }: SurvivedViolation): string =>
  message.startsWith(`${invariant}: `) ? message.slice(invariant.length + 2) : message;

export function classifyViolation(
  simulated: SearchedProgram,
  violation: SurvivedViolation,
): { readonly kind: FindingKind; readonly name: string } {
  const { invariant } = violation;
  const text = textOf(violation);
  switch (invariant) {
    case 'program-ended':
      return { kind: 'crash', name: crashName(serviceOf(simulated, text.split(' ', 1)[0]), text) };
    case 'stays-down':
      return { kind: invariant, name: joinName(invariant, serviceOf(simulated, /healed, (\S+)/.exec(text)?.[1])) };
    case 'broken':
      return { kind: invariant, name: `broken:${brokenOperation(text)}` };
    case EDGE_FAILURE:
      return { kind: invariant, name: `${invariant}:${operationAtEdge(text)}` };
    case 'check':
    case 'assertion':
      return { kind: invariant, name: `${invariant}:${assertionWords(text)}` };
    case UPGRADE:
      return { kind: invariant, name: `${invariant}:${parseViolation(text).name}` };
    case 'node-failed':
      return { kind: 'error', name: `error:${assertionWords(text)}` };
    default:
      return { kind: 'check', name: `check:${invariant}` };
  }
}

export function findingOfSeed(simulated: SearchedProgram, failure: Failure): Finding {
  const violation = failure.result.violation ?? { invariant: '', message: '' };
  const [summary = '', ...details] = (violation.invariant === UPGRADE ? parseViolation(textOf(violation)).text : textOf(violation)).split(
    '\n',
  );
  return { ...classifyViolation(simulated, violation), summary, details, failure, origin: 'seed' };
}
