/** Validates the user's options for the serial comparison. */
import { LightconeError } from '../../base/core/index.ts';
import { type CheckedOperations, MOST_OPERATIONS } from '../definition/index.ts';
import { KINDS_WITH_OPERATIONS, namesWholeProgram, parseFindingName } from '../race-search/index.ts';

type NamedOperations = { readonly name: string; readonly operations: object } & Pick<CheckedOperations, 'recording'>;

/** Throws LC_USAGE. */
export function checkOperationCount(program: NamedOperations): void {
  const count = Object.keys(program.operations).length - (program.recording?.program?.operations.length ?? 0);
  if (count <= MOST_OPERATIONS) return;
  const advice = 'split them into several programs of operations that share data, or set `compare: false`';
  throw new LightconeError(
    'LC_USAGE',
    `${program.name} has ${count} \`operations\`, and at most ${MOST_OPERATIONS} can be compared: ${advice}`,
    { count },
  );
}

/** Throws LC_USAGE unless the comparison can give a finding of that name. */
export function checkOnly(only: string | undefined, { operations }: NamedOperations): void {
  if (
    only === undefined ||
    /^(crash|stays-down)(:|$)/.test(only) ||
    namesWholeProgram(only) ||
    parseFindingName(only, { operations }) !== null
  )
    return;
  const [kind = '', label = ''] = only.split(':');
  const named = KINDS_WITH_OPERATIONS.includes(kind) && label !== '' ? label.split('+') : [];
  const missing = named.find((name) => !Object.hasOwn(operations, name));
  const reason = missing === undefined ? '' : `, because the program has no operation ${JSON.stringify(missing)}`;
  const [first] = Object.keys(operations);
  throw new LightconeError(
    'LC_USAGE',
    `${JSON.stringify(only)} is no finding of the comparison${reason}: give its name with the operations as they are called now, such as race:${first}+${first}:orders`,
    { only },
  );
}
