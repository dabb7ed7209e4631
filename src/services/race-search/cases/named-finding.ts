/** Reads the name of a finding, as the user gives it in `only`. */
import { faultFindingKinds, isKindOfReplay } from '../../faults/index.ts';

export interface NamedFinding {
  readonly name: string;
  readonly kind: string;
  /** As in the name, where an operation that races with itself comes twice. */
  readonly operations: readonly string[];
  /** What follows the operations, such as a table and a column. It may be empty. */
  readonly suffix: string;
}

/** Whether this is the name of a periodic finding, which contains a service instead of operations. */
export const namesPeriodicWork = (name = ''): boolean => /^periodic(:|$)/.test(name);

/** Whether the finding belongs to the whole program, so that its name contains no operations. */
export const namesWholeProgram = (name = ''): boolean => namesPeriodicWork(name) || isKindOfReplay(name.split(':', 1)[0]);

/** Splits a name such as `periodic:SERVICE:PLACE` or `instance:PLACE`. Returns null for a name with operations. */
export function parseProgramName(name = ''): NamedFinding | null {
  const [kind = '', ...rest] = name.split(':');
  return namesWholeProgram(kind) ? { name, kind, operations: [], suffix: rest.slice(Number(namesPeriodicWork(kind))).join(':') } : null;
}

export const KINDS_WITH_OPERATIONS = ['race', ...faultFindingKinds.filter((kind) => !namesWholeProgram(kind)), 'answer', 'error'];

/** The name of an operation may itself contain `+` and `:`, so the longest that fits is taken. */
function splitOperations(text: string, known: readonly string[]): Pick<NamedFinding, 'operations' | 'suffix'> | null {
  for (const operation of known.filter((each) => text.startsWith(each)).sort((a, b) => b.length - a.length)) {
    const [separator = ':', rest] = [text[operation.length], text.slice(operation.length + 1)];
    if (separator === ':') return { operations: [operation], suffix: rest };
    const others = separator === '+' ? splitOperations(rest, known) : null;
    if (others !== null) return { ...others, operations: [operation, ...others.operations] };
  }
  return null;
}

/** Null if the name has no operations, as for a crash, or one that the program lacks. */
export function parseFindingName(name: string | undefined, program: { readonly operations: object }): NamedFinding | null {
  if (name === undefined) return null;
  const [kind = '', ...rest] = name.split(':');
  const parts = KINDS_WITH_OPERATIONS.includes(kind) ? splitOperations(rest.join(':'), Object.keys(program.operations)) : null;
  return parts && { name, kind, ...parts };
}
