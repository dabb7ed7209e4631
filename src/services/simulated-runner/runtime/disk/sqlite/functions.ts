/** SQLite asks the operating system for the time and for randomness. Here its functions get those of a simulated process. */
import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { type Life, outside } from '../../process/life.ts';

type Value = null | number | bigint | string | Uint8Array;

/** Defines an SQL function of any number of arguments; `steady`: the same for the same arguments, within a statement. */
export type Define = (name: string, steady: boolean, run: (...args: Value[]) => Value) => void;

let calculator: DatabaseSync | null = null;
const statements = new Map<string, StatementSync>();

/** What SQLite itself makes of these arguments. */
function calculated(name: string, args: readonly Value[]): Value {
  return outside(() => {
    calculator ??= new (process.getBuiltinModule('node:sqlite').DatabaseSync)(':memory:');
    const call = `${name}(${args.map(() => '?').join()})`;
    const statement = statements.get(call) ?? calculator.prepare(`SELECT ${call}`);
    // Whole numbers stay whole.
    statement.setReadBigInts(true);
    statements.set(call, statement);
    return Object.values(statement.get(...args) ?? {})[0] as Value;
  });
}

const isText = (value: Value | undefined, pattern: RegExp): boolean => typeof value === 'string' && pattern.test(value);

export function simulateFunctions(life: Life, define: Define): void {
  const now = (): string => new Date(life.dateMs).toISOString().slice(0, -1);
  const bytes = (size: number): Buffer => Buffer.from(Array.from({ length: size }, () => life.random.u32() & 255));
  for (const name of ['date', 'time', 'datetime', 'julianday', 'unixepoch', 'strftime', 'timediff'])
    define(name, true, (...args) => {
      // Without a time, these tell what it is.
      const at = name === 'strftime' ? 1 : 0;
      if (name !== 'timediff' && (args.length === at || isText(args[at], /^subsec(ond)?$/i))) args.splice(at, 0, 'now');
      return calculated(
        name,
        args.map((arg) => (isText(arg, /^now$/i) ? now() : arg)),
      );
    });
  define('current_timestamp', true, () => calculated('datetime', [now()]));
  define('current_date', true, () => calculated('date', [now()]));
  define('current_time', true, () => calculated('time', [now()]));
  define('random', false, () => bytes(8).readBigInt64LE());
  define('randomblob', false, (size) => bytes(Math.max(1, Number(size))));
}
