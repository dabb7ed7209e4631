/** Stands in for a native object that is not simulated. A package can import it and pass its members around, and no native code runs. */
import { type Life, refuse } from '../process/life.ts';

/** Module loaders and `await` look for these on any value. */
const PROBED = ['__esModule', 'default', 'then', 'module.exports'];

/** Each member is such a stand-in too. To call, construct or enumerate one, or to convert it to a primitive, ends the run. */
export function refuseOnUse(life: Life, what: string, instead: string): object {
  function refuseUse(): never {
    throw refuse(life.name, what, instead);
  }
  return new Proxy(refuseUse, {
    ownKeys: refuseUse,
    get(target, key) {
      if (key === Symbol.toPrimitive) return refuseUse;
      if (typeof key === 'string' && !(key in target) && !PROBED.includes(key)) Reflect.set(target, key, refuseOnUse(life, what, instead));
      return Reflect.get(target, key);
    },
  });
}
