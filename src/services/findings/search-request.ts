/** Checks what a user asks of the serial comparison, and translates kinds of fault into its interruptions. */
import { LightconeError } from '../../base/core/index.ts';
import { type CheckedOperations, MOST_OPERATIONS, type ProgramFault } from '../definition/index.ts';
import type { Interruption } from '../experiments/index.ts';
import { parseFindingName } from '../race-search/index.ts';

/** The kinds of fault that ask for each interruption. */
const FAULTS: { readonly [interruption in Interruption]: readonly ProgramFault[] } = {
  lag: ['replica-lag'],
  kill: ['kill', 'power-loss', 'restart'],
  reset: ['reset', 'loss', 'terminate', 'half-open'],
  stall: ['delay', 'pause', 'partition'],
};

export const interruptionsOf = (faults: readonly ProgramFault[]): readonly Interruption[] =>
  (Object.keys(FAULTS) as Interruption[]).filter((each) => FAULTS[each].some((kind) => faults.includes(kind)));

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
  if (only === undefined || /^(crash|stays-down)(:|$)/.test(only) || parseFindingName(only, { operations }) !== null) return;
  const named = /^(?:race|retry|redelivery|answer|error):([^:]+)/.exec(only)?.[1]?.split('+');
  const missing = named?.find((name) => !Object.hasOwn(operations, name));
  const reason = missing === undefined ? '' : `, because the program has no operation ${JSON.stringify(missing)}`;
  const [first] = Object.keys(operations);
  throw new LightconeError(
    'LC_USAGE',
    `${JSON.stringify(only)} is no finding of the comparison${reason}: give its name with the operations as they are called now, such as race:${first}+${first}:orders`,
    { only },
  );
}
