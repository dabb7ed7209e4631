/** Helpers for the members and types that are kept for programs written against earlier releases. */
import { LightconeError } from './errors.ts';

/**
 * A field that a type gained after its first release. An older program may build the type without it, and a newer one may
 * read it without a check. An optional field would allow only the first and a required field only the second; an index
 * signature allows both. Its keys add no letters to the name, so it leaves other fields alone.
 * Functions that return such a type declare the field as required.
 */
export type AddedField<Name extends string, T> = { readonly [Key in `${Name}${Uppercase<string> & Lowercase<string>}`]: T };

/**
 * Refuses a subclass that declares a field which is now an accessor: the field would hide the accessor and have no effect.
 * `replacements` maps each such name to where its value is kept. Call it when the node starts, because the fields of a
 * subclass do not exist yet in the constructor of its base class.
 */
export function refuseRedeclaredFields(node: object, replacements: Readonly<Record<string, string>>): void {
  for (const field in replacements) {
    if (!Object.hasOwn(node, field)) continue;
    const problem = `${node.constructor.name || 'a subclass'} declares the field ${field}, which is now kept in ${replacements[field]}`;
    throw new LightconeError('LC_USAGE', `${problem}: assign this.${field} in the constructor, or rename the field`, { field });
  }
}

/** Refuses a subclass whose own field has the name of a part that its base class gained later. `parts` gives the class of each. */
export function refuseReplacedParts(node: object, parts: Readonly<Record<string, abstract new (...args: never) => object>>): void {
  for (const [field, part] of Object.entries(parts)) {
    if (Reflect.get(node, field) instanceof part) continue;
    const problem = `${node.constructor.name || 'a subclass'} has a field ${field}, but its base class now keeps a ${part.name} there`;
    throw new LightconeError('LC_USAGE', `${problem}: rename the field`, { field });
  }
}

/** The type of a field that two releases typed differently, so that the programs of both compile. */
// biome-ignore lint/suspicious/noExplicitAny: no other type is a `number` for one release and any optional value for the other
export type Unchecked = any;
