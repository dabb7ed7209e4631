/**
 * Simulated ports and workers have the prototypes of the real ones, so `instanceof` and subclasses work. The members of these prototypes
 * forward to the simulation behind such an object, and stay as they were for real objects.
 */
import { current, refuse } from '../process/life.ts';

type Member = (...args: unknown[]) => unknown;

/** Forwards the named methods and getters of `prototype`. One that the simulation lacks is refused. */
export function overlay(prototype: object, simulations: WeakMap<object, object>, names: readonly string[]): void {
  for (const name of names) {
    const property = Object.getOwnPropertyDescriptor(prototype, name) as PropertyDescriptor;
    const kind = property.get === undefined ? 'value' : 'get';
    const original = property[kind] as Member;
    function forward(this: object, ...args: unknown[]): unknown {
      const simulation = simulations.get(this);
      if (simulation === undefined) return Reflect.apply(original, this, args);
      if (!(name in simulation)) throw refuse(current()?.name ?? 'a program', `${prototype.constructor.name}.${name}`, 'leave it out');
      const member: unknown = Reflect.get(simulation, name);
      return kind === 'get' ? member : Reflect.apply(member as Member, simulation, args);
    }
    Object.defineProperties(forward, { name: { value: original.name }, length: { value: original.length } });
    Object.defineProperty(prototype, name, { ...property, [kind]: forward });
  }
}
