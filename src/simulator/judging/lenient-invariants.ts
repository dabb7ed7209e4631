/** Invariants for a run that continues after a violation. */
import type { Invariants } from '../definition/subject.ts';

/** The simulator's own bookkeeping, which goes on after a violation. */
const bookkeeping: ReadonlySet<PropertyKey> = new Set(['lies', 'lied']);

/**
 * The same invariants, which pass their first error to `report` and do not throw it, so that the node finishes its step. They
 * check nothing afterwards, because their own state can no longer be trusted.
 */
export function lenientInvariants(invariants: Invariants, report: (error: unknown) => void): Invariants {
  let broken = false;
  const guarded = new Map<PropertyKey, unknown>();
  return new Proxy(invariants, {
    get(target, name) {
      if (guarded.has(name)) return guarded.get(name);
      const member: unknown = Reflect.get(target, name);
      if (typeof member !== 'function') return member;
      const call = (...args: unknown[]): unknown => {
        if (broken && !bookkeeping.has(name)) return undefined;
        try {
          return member.apply(target, args);
        } catch (error) {
          broken = true;
          report(error);
          return undefined;
        }
      };
      guarded.set(name, call);
      return call;
    },
  });
}
