/**
 * Finds the parameters of the public API that take options, in its declarations. It follows results and the arguments of
 * callbacks, so it also finds the methods of objects that programs only receive, such as a `Store`.
 */
import { ModifierFlags, type Signature, SignatureKind, SymbolFlags, type Type, TypeFlags } from 'typescript/unstable/sync';
import type { EntryPoints, Loaded } from '../api-guard/compiler.ts';
import type { TypeFacts } from '../api-guard/type-facts.ts';

export interface OptionsParameter {
  /** `campaign`, `new Counter`, `Membership.join`, or `Store#put` for a method of an instance. */
  readonly callee: string;
  readonly index: number;
  /** The name of the parameter's type, or its fields in braces. */
  readonly type: string;
  readonly fields: readonly string[];
}

class Search {
  readonly found = new Map<string, OptionsParameter>();
  readonly #loaded: Loaded;
  readonly #facts: TypeFacts;
  readonly #visited = new Set<string>();

  constructor(loaded: Loaded) {
    this.#loaded = loaded;
    this.#facts = loaded.facts;
  }

  /** An exported value. */
  value(name: string, type: Type): void {
    for (const signature of this.#signatures(type, SignatureKind.Construct)) this.#call(`new ${name}`, signature);
    for (const signature of this.#signatures(type, SignatureKind.Call)) this.#call(name, signature);
    if (this.#facts.name(type) !== undefined && this.#signatures(type, SignatureKind.Construct).length === 0) this.#received(type);
    else for (const [member, memberType] of this.#members(type)) if (member !== 'prototype') this.#method(`${name}.${member}`, memberType);
  }

  #signatures(type: Type, kind = SignatureKind.Call): readonly Signature[] {
    return this.#facts.isStructured(type) ? this.#facts.signatures[kind](type) : [];
  }

  #members(type: Type): [string, Type][] {
    if (!this.#facts.isStructured(type)) return [];
    return [...this.#facts.members(type)]
      .filter(([, { symbol, modifiers }]) => this.#loaded.isOwn(symbol) && !(modifiers & ModifierFlags.NonPublicAccessibilityModifier))
      .map(([name, member]) => [name, member.type]);
  }

  #isNew(flow: string, type: Type): boolean {
    // Generic types have endless instances.
    const key = `${flow} ${this.#facts.instance(type) !== undefined && this.#facts.name(type) ? this.#facts.instance(type)?.generic.id : `#${type.id}`}`;
    return !this.#visited.has(key) && this.#visited.add(key).size > 0;
  }

  #method(callee: string, type: Type): void {
    for (const alternative of this.#facts.alternatives(type)) {
      for (const signature of this.#signatures(alternative)) this.#call(callee, signature);
      this.#received(alternative);
    }
  }

  /** A function that programs call. */
  #call(callee: string, signature: Signature): void {
    for (const [index, { type, optional }] of this.#facts.parameters(signature).entries()) {
      const declared = type.flags & TypeFlags.TypeParameter ? (this.#facts.defaultOf(type) ?? type) : type;
      const name = signature.getParameters()[index]?.name ?? '';
      // The compiler names a destructured parameter `__1`.
      const isLikelyOptions = optional || name === 'options' || (callee.startsWith('new ') && name.startsWith('__'));
      for (const alternative of this.#facts.alternatives(declared)) this.#note(callee, index, isLikelyOptions, alternative);
      this.#supplied(declared);
    }
    this.#received(this.#facts.result(signature));
  }

  /** Options are a plain object that has an optional field, is optional itself, or is called options. */
  #note(callee: string, index: number, isLikelyOptions: boolean, type: Type): void {
    const fields = this.#members(type).map(([name]) => name);
    if (fields.length === 0 || this.#facts.isNominal(type)) return;
    const name = this.#facts.name(type);
    const hasOptional = fields.some((field) => this.#facts.members(type).get(field)?.optional);
    if (!hasOptional && !isLikelyOptions && !name?.endsWith('Options')) return;
    const found = { callee, index, type: name ?? `{ ${fields.join(', ')} }`, fields };
    this.found.set(`${callee} ${index} ${found.type}`, found);
  }

  /** A value that programs get from the package. */
  #received(whole: Type): void {
    for (const type of this.#facts.alternatives(whole).filter((each) => this.#facts.isStructured(each) && this.#isNew('received', each))) {
      for (const argument of this.#facts.instance(type)?.typeArguments ?? []) this.#received(argument);
      for (const [member, memberType] of this.#members(type)) this.#method(`${this.#facts.name(type) ?? '{}'}#${member}`, memberType);
    }
  }

  /** A value that programs pass to the package. Its functions are callbacks. */
  #supplied(whole: Type): void {
    for (const type of this.#facts.alternatives(whole).filter((each) => this.#facts.isStructured(each) && this.#isNew('supplied', each))) {
      for (const signature of this.#signatures(type))
        for (const parameter of this.#facts.parameters(signature)) this.#received(parameter.type);
      for (const [, memberType] of this.#facts.isNominal(type) ? [] : this.#members(type)) this.#supplied(memberType);
    }
  }
}

/** By entry point. A name that several entry points export is listed for the first. */
export function findOptionsParameters(loaded: Loaded, entries: EntryPoints): (OptionsParameter & { readonly entry: string })[] {
  const { checker } = loaded;
  const search = new Search(loaded);
  const seen = new Set<number>();
  return [...entries].flatMap(([entry, module]) => {
    search.found.clear();
    for (const exported of checker.getExportsOfModule(module)) {
      const symbol = exported.flags & SymbolFlags.Alias ? checker.getAliasedSymbol(exported) : exported;
      const isValue = checker.getPropertyOfType(checker.getTypeOfSymbol(module) as Type, exported.name) !== undefined;
      if (seen.has(symbol.id) || !isValue) continue;
      seen.add(symbol.id);
      search.value(exported.name, checker.getTypeOfSymbol(symbol) as Type);
    }
    return [...search.found.values()].map((parameter) => ({ ...parameter, entry }));
  });
}
