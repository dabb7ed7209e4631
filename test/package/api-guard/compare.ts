/**
 * Finds the differences between two versions of the declarations that can break a program written against the older one.
 * One assignment `const old: Old = current` would not do: classes with private members never match, method parameters match
 * in either direction, a lost optional field goes unnoticed, and one difference fails every type that mentions it. So the
 * package's own types are compared member by member, and the compiler judges assignability of all other types.
 * Limit: conditional and other deferred types are compared by their text, and any two type parameters are equal.
 */
import {
  type Checker,
  type Symbol as CompilerSymbol,
  ModifierFlags,
  type Signature,
  SignatureKind,
  SymbolFlags,
  type Type,
  TypeFlags,
} from 'typescript/unstable/sync';
import type { EntryPoints, Loaded } from './compiler.ts';
import { type Instance, isTuple, type Member, modifiersOf, nameOf, type TypeFacts } from './type-facts.ts';

/** A program receives results, so the new type must fit the old one. It supplies arguments, so the old type must fit the new one. */
type Flow = 'received' | 'supplied';

const reverse = (flow: Flow): Flow => (flow === 'received' ? 'supplied' : 'received');

/** One line for each break, sorted: `Raft.maybeCommit: removed`. The versions are given by their index in `loaded`. */
export function findBreaks(loaded: Loaded, released: number, current: number): string[] {
  return new Comparison(loaded).run(loaded.versions[released] as EntryPoints, loaded.versions[current] as EntryPoints);
}

class Comparison {
  readonly #loaded: Loaded;
  readonly #checker: Checker;
  readonly #facts: TypeFacts;
  readonly #compared = new Set<string>();
  readonly #breaks = new Set<string>();

  constructor(loaded: Loaded) {
    this.#loaded = loaded;
    this.#checker = loaded.checker;
    this.#facts = loaded.facts;
  }

  run(released: EntryPoints, current: EntryPoints): string[] {
    for (const [entry, old] of released) {
      const now = current.get(entry);
      if (now === undefined) this.#report(entry, 'removed');
      else this.#exports(old, now, entry);
    }
    return [...this.#breaks].sort();
  }

  #report(where: string, what: string): void {
    this.#breaks.add(`${where}: ${what}`);
  }

  #exports(oldModule: CompilerSymbol, newModule: CompilerSymbol, entry: string): void {
    const checker = this.#checker;
    const { resolved, exportedValues } = this.#facts;
    const exported = new Map(checker.getExportsOfModule(newModule).map((symbol) => [symbol.name, symbol]));
    for (const symbol of checker.getExportsOfModule(oldModule)) {
      const { name } = symbol;
      const match = exported.get(name);
      if (match === undefined) {
        this.#report(`${entry} ${name}`, 'removed');
        continue;
      }
      const [old, now] = [resolved(symbol), resolved(match)];
      const [oldValue, newValue] = [exportedValues(oldModule).get(name), exportedValues(newModule).get(name)];
      if (oldValue !== undefined && newValue === undefined) this.#report(`${entry} ${name}`, 'no longer a value');
      else if (old.flags & SymbolFlags.ValueModule) this.#exports(old, now, `${entry} ${name}`);
      else if (oldValue !== undefined && newValue !== undefined) this.#types(oldValue.type, newValue.type, 'received', name);
      if (!(old.flags & SymbolFlags.Type)) continue;
      if (!(now.flags & SymbolFlags.Type)) this.#report(`${entry} ${name}`, 'no longer a type');
      // A program may build any type that has a name, if only as a test double.
      else for (const flow of ['received', 'supplied'] as const) this.#declarations(old, now, flow);
    }
  }

  #declarations(old: CompilerSymbol, now: CompilerSymbol, flow: Flow): void {
    const [before, after] = [this.#facts.typeParameters(old), this.#facts.typeParameters(now)];
    const required = (list: typeof before): number => list.filter((each) => each.defaultType === undefined).length;
    if (after.length < before.length || required(after) > required(before)) this.#report(old.name, 'other type parameters');
    this.#types(this.#facts.declaredType(old), this.#facts.declaredType(now), flow, old.name);
  }

  #types(old: Type, now: Type, flow: Flow, path: string): void {
    const facts = this.#facts;
    if (old.isErrorType() || now.isErrorType()) return this.#report(path, 'has a type that does not resolve');
    if (old.id === now.id) return;
    const name = facts.name(old);
    const where = old.isTypeParameter() || name === undefined || name !== facts.name(now) ? path : name;
    // Only a pair with members can be recursive. Any other pair is judged, and reported, at each place where it occurs.
    if (where === name || (facts.isStructured(old) && facts.isStructured(now))) {
      const key = `${old.id} ${now.id} ${flow}`;
      if (this.#compared.has(key)) return;
      this.#compared.add(key);
    }
    const [oldInstance, newInstance] = [facts.instance(old), facts.instance(now)];
    if (oldInstance && newInstance && this.#instances(oldInstance, newInstance, flow, path)) return;
    if (facts.isDeferred(old) && facts.isDeferred(now)) {
      if (facts.expandedText(old) !== facts.expandedText(now)) this.#changed(old, now, where);
    } else if (old.isUnionType() || now.isUnionType()) this.#unions(old, now, flow, where);
    else if (old.isTypeParameter() || now.isTypeParameter()) this.#typeParameters(old, now, flow, where);
    else if (isTuple(old) && isTuple(now)) this.#tuples(old, now, flow, where);
    else if (this.#isOwnObject(old) && this.#isOwnObject(now)) this.#objects(old, now, flow, where);
    else if (!this.#fits(old, now, flow)) this.#changed(old, now, where);
  }

  #fits(old: Type, now: Type, flow: Flow): boolean {
    const [source, target] = flow === 'received' ? [now, old] : [old, now];
    // A program ignores a result that was `void`.
    return (target.flags & TypeFlags.Void) !== 0 || this.#checker.isTypeAssignableTo(source, target);
  }

  #changed(old: Type, now: Type, where: string): void {
    this.#report(where, `was ${this.#facts.expandedText(old)}, is ${this.#facts.expandedText(now)}`);
  }

  #isOwnObject(type: Type): boolean {
    if (type.isIntersectionType()) return true;
    if (!type.isObjectType() || isTuple(type)) return false;
    const symbol = type.getSymbol();
    return symbol === undefined || nameOf(symbol) === undefined || this.#loaded.isOwn(symbol);
  }

  /** Compares two instances of the same generic type by their type arguments. Returns false if the generic types differ. */
  #instances(old: Instance, now: Instance, flow: Flow, where: string): boolean {
    const [source, target] = flow === 'received' ? [now, old] : [old, now];
    const isOwn = this.#loaded.isOwn(old.generic);
    if (target.generic.name !== source.generic.name && target.generic.name !== `Readonly${source.generic.name}`) return false;
    if (isOwn) this.#declarations(old.generic, now.generic, flow);
    old.typeArguments.forEach((before, i) => {
      const after = now.typeArguments[i];
      if (after === undefined) return;
      this.#types(before, after, flow, where);
      // Collections and promises hand out their elements. A generic type of the package may also take them.
      if (isOwn) this.#types(before, after, reverse(flow), where);
    });
    return true;
  }

  #typeParameters(old: Type, now: Type, flow: Flow, where: string): void {
    const known = (type: Type): Type => (type.isTypeParameter() ? (this.#facts.defaultOf(type) ?? this.#checker.getUnknownType()) : type);
    if (old.isTypeParameter() && now.isTypeParameter()) {
      if (!old.isThisType) this.#types(this.#facts.constraint(old), this.#facts.constraint(now), 'supplied', `${where} constraint`);
    } else if (old.isTypeParameter()) {
      if (flow === 'received') this.#changed(old, now, where);
      else this.#types(known(old), now, flow, where);
    } else if (this.#facts.defaultOf(now) !== undefined) this.#types(old, known(now), flow, where);
  }

  #tuples(old: Type, now: Type, flow: Flow, where: string): void {
    const elements = (type: Type): readonly Type[] => (type.isTypeReference() ? this.#checker.getTypeArguments(type) : []);
    const shape = (type: Type): Type => (type.isTypeReference() ? type.getTarget() : type);
    const [source, target] = flow === 'received' ? [shape(now), shape(old)] : [shape(old), shape(now)];
    const sameShape = source.isTupleType() && target.isTupleType() && `${source.elementFlags}` === `${target.elementFlags}`;
    if (sameShape && (target.readonly || !source.readonly)) {
      const after = elements(now);
      for (const [i, before] of elements(old).entries()) this.#types(before, after[i] as Type, flow, `${where}[${i}]`);
    } else if (!this.#fits(old, now, flow)) this.#changed(old, now, where);
  }

  /** Each alternative that is handed over needs a counterpart on the side that takes it. */
  #unions(old: Type, now: Type, flow: Flow, where: string): void {
    const [source, target] = flow === 'received' ? [now, old] : [old, now];
    const offered = this.#facts.alternatives(target);
    for (const alternative of this.#facts.alternatives(source)) {
      if (offered.some(({ id }) => id === alternative.id)) continue;
      const match = this.#counterpart(alternative, offered);
      const [before, after] = flow === 'received' ? [match ?? target, alternative] : [alternative, match ?? target];
      const label = this.#tags(alternative)[0]?.[1];
      if (match !== undefined)
        this.#types(before, after, flow, label && offered.length > 2 ? `${where}(${this.#facts.text(label)})` : where);
      else if (!this.#fits(before, after, flow)) {
        this.#report(where, `${flow === 'received' ? 'may now be' : 'no longer accepts'} ${this.#facts.text(label ?? alternative)}`);
      }
    }
  }

  /** The fields that tell the alternatives of a union apart, such as `kind: 'crash'`. */
  #tags(type: Type): (readonly [string, Type])[] {
    if (!this.#isOwnObject(type)) return [];
    return [...this.#facts.members(type)].filter(([, member]) => member.type.isLiteralType()).map(([name, member]) => [name, member.type]);
  }

  #counterpart(type: Type, offered: readonly Type[]): Type | undefined {
    const facts = this.#facts;
    if (type.isTypeParameter()) return offered.find((each) => each.isTypeParameter());
    if (facts.isDeferred(type)) return offered.find((each) => facts.isDeferred(each));
    if (!facts.isStructured(type)) return undefined;
    const tags = this.#tags(type);
    const candidates = offered.filter((each) => {
      if (!facts.isStructured(each) || this.#isOwnObject(each) !== this.#isOwnObject(type)) return false;
      return tags.every(([name, tag]) => {
        const other = facts.members(each).get(name)?.type;
        return other === undefined || other.id === tag.id || (!other.isLiteralType() && this.#checker.isTypeAssignableTo(tag, other));
      });
    });
    if (candidates.length <= 1) return candidates[0];
    const text = facts.text(type);
    const similarity = (other: Type): number => {
      if (facts.text(other) === text) return Number.POSITIVE_INFINITY;
      const names = [...facts.members(other).keys()];
      const shared = names.filter((name) => facts.members(type).has(name)).length;
      return shared / (names.length + facts.members(type).size - shared + 1);
    };
    return candidates.reduce((best, each) => (similarity(each) > similarity(best) ? each : best));
  }

  #objects(old: Type, now: Type, flow: Flow, where: string): void {
    const facts = this.#facts;
    // An instance of a nominal class comes from the package's constructor, even when a program passes it back.
    if (flow === 'supplied' && facts.isNominal(now)) {
      return facts.isNominal(old) && facts.name(old) === facts.name(now)
        ? this.#types(old, now, 'received', where)
        : this.#changed(old, now, where);
    }
    const [before, after] = [facts.members(old), facts.members(now)];
    // Inherited members are reported once, for the type that declares them.
    const place = (name: string, { symbol }: Member): string => `${nameOf(symbol.getParent()) ?? where}.${name}`;
    const indexes = facts.indexes(now);
    for (const [name, member] of before) {
      if (member.modifiers & ModifierFlags.Private || name === 'prototype') continue;
      const match = after.get(name);
      const added = indexes.find(({ keyType }) => keyType.isTemplateLiteralType() && keyType.texts[0] === name);
      if (match === undefined && added !== undefined) this.#types(member.type, added.valueType, flow, place(name, member));
      else if (match === undefined || match.modifiers & ModifierFlags.Private) this.#report(place(name, member), 'removed');
      else this.#members(member, match, flow, place(name, member));
    }
    for (const [name, member] of after) {
      if (before.has(name) || member.optional) continue;
      if (member.modifiers & ModifierFlags.Abstract) this.#report(place(name, member), 'new abstract member');
      else if (flow === 'supplied') this.#report(`${where}.${name}`, 'new required member');
    }
    const oldIndexes = facts.indexes(old);
    if (flow === 'supplied' && indexes.length > oldIndexes.length) this.#report(where, 'new index signature');
    for (const { keyType, valueType } of oldIndexes) {
      const match = indexes.find((index) => this.#checker.isTypeAssignableTo(keyType, index.keyType));
      if (match === undefined) this.#report(where, 'index signature removed');
      else this.#types(valueType, match.valueType, flow, `${where}[key]`);
    }
    this.#overloads(old, now, SignatureKind.Call, flow, where);
    this.#overloads(old, now, SignatureKind.Construct, flow, `new ${where}`);
  }

  #members(old: Member, now: Member, flow: Flow, where: string): void {
    const gained = now.modifiers & ~old.modifiers;
    if (gained & ModifierFlags.Protected) this.#report(where, 'now protected');
    if (gained & ModifierFlags.Abstract) this.#report(where, 'now abstract');
    if (gained & ModifierFlags.Readonly && flow === 'received') this.#report(where, 'now readonly');
    // `protected override` is an error once the member is public, and so is a method that overrides a field, or the reverse.
    if (old.modifiers & ~now.modifiers & ModifierFlags.Protected) this.#report(where, 'now public, so a protected override fails');
    const isClassMember = (old.symbol.getParent()?.flags ?? 0) & SymbolFlags.Class;
    const kind = ({ symbol }: Member) =>
      symbol.flags & SymbolFlags.Method ? 'method' : symbol.flags & SymbolFlags.Accessor ? 'accessor' : 'field';
    if (isClassMember && kind(old) !== kind(now)) this.#report(where, `${kind(old)} became ${kind(now)}`);
    if (old.optional !== now.optional && now.optional === (flow === 'received')) {
      return this.#report(where, now.optional ? 'now optional' : 'now required');
    }
    this.#types(old.type, now.type, flow, where);
    // A subclass supplies the methods that it overrides and the fields that it assigns.
    const isAssignable = !((old.modifiers | now.modifiers) & ModifierFlags.Readonly);
    if (isClassMember && flow === 'received' && isAssignable)
      this.#types(this.#facts.writeType(old), this.#facts.writeType(now), 'supplied', where);
  }

  /** Overloads are paired in their order, and otherwise by their text. */
  #overloads(old: Type, now: Type, kind: SignatureKind, flow: Flow, where: string): void {
    const before = this.#facts.signatures[kind](old);
    if (before.length === 0) return;
    const after = this.#facts.signatures[kind](now);
    const text = (signature: Signature): string => `${this.#facts.parameters(signature).map(({ type }) => this.#facts.text(type))}`;
    for (const [i, signature] of before.entries()) {
      const same = after.length > 1 ? after.find((each) => text(each) === text(signature)) : undefined;
      const match = same ?? after[i] ?? after[0];
      if (match === undefined) this.#report(where, 'no longer callable');
      else this.#signatures(signature, match, flow, where);
    }
  }

  #signatures(old: Signature, now: Signature, flow: Flow, where: string): void {
    if (old.isConstruct) {
      const gained = modifiersOf(now.declaration) & ~modifiersOf(old.declaration) & ModifierFlags.NonPublicAccessibilityModifier;
      if (gained || (now.isAbstract && !old.isAbstract)) this.#report(where, 'no longer callable');
    }
    const [before, after] = [this.#facts.parameters(old), this.#facts.parameters(now)];
    const at = (list: typeof before, i: number) => list[i] ?? (list.at(-1)?.rest ? list.at(-1) : undefined);
    for (let i = 0; i < Math.max(before.length, after.length); i++) {
      const [was, is] = [at(before, i), at(after, i)];
      const place = `${where}(parameter ${i + 1})`;
      if (was !== undefined && is === undefined && (flow === 'received' || !was.optional)) this.#report(place, 'removed');
      else if (flow === 'received' && is?.optional === false && was?.optional !== false) this.#report(place, 'now required');
      else if (was !== undefined && is !== undefined) this.#types(was.type, is.type, reverse(flow), place);
    }
    this.#types(this.#facts.result(old), this.#facts.result(now), flow, `${where}()`);
  }
}
