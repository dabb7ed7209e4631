/** The option `atLeastOnce`: the operations whose requests may be delivered more than once. */
import { nearest } from '../../base/core/index.ts';
import { refuseDefinition } from './deployment.ts';

/** Throws LC_USAGE. `operations` are the names of the program's operations. */
export function checkedAtLeastOnce(given: unknown, operations: readonly string[], source: string): readonly string[] {
  if (given === undefined) return [];
  if (!Array.isArray(given) || !given.every((name) => typeof name === 'string')) {
    const example = `['${operations.find((name) => name === given) ?? operations[0]}']`;
    const actual = typeof given === 'function' ? 'a function' : JSON.stringify(given);
    return refuseDefinition(source, `\`atLeastOnce\` must be a list of names of operations, such as ${example}, not ${actual}`);
  }
  const unknown = given.find((name) => !operations.includes(name));
  if (unknown === undefined) return [...new Set(given)];
  const near = nearest(unknown, operations);
  const remedy = near === null ? `there are: ${operations.join(', ')}` : `did you mean ${near}?`;
  return refuseDefinition(source, `\`atLeastOnce\` names ${JSON.stringify(unknown)}, which is not in \`operations\`; ${remedy}`);
}
