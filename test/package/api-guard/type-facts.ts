/** What the API guard asks the compiler about one type. Each question is a round trip to another process, so answers are cached. */
import { type ParameterDeclaration, type SetAccessorDeclaration, SyntaxKind, type TypeParameterDeclaration } from 'typescript/unstable/ast';
import {
  type Checker,
  type Symbol as CompilerSymbol,
  ModifierFlags,
  NodeBuilderFlags,
  ObjectFlags,
  type Signature,
  SignatureKind,
  SymbolFlags,
  type Type,
  TypeFlags,
} from 'typescript/unstable/sync';
import type { Loaded } from './compiler.ts';

export interface Member {
  readonly symbol: CompilerSymbol;
  readonly type: Type;
  readonly optional: boolean;
  readonly modifiers: ModifierFlags;
}

export interface Parameter {
  /** For a rest parameter, the type of one argument. */
  readonly type: Type;
  readonly optional: boolean;
  readonly rest: boolean;
}

/** An instance of a generic class, interface or alias, such as `Map<string, Peer>`. */
export interface Instance {
  readonly generic: CompilerSymbol;
  readonly typeArguments: readonly Type[];
}

function cached<K extends { readonly id: number }, V>(compute: (key: K) => V): (key: K) => V {
  const values = new Map<number, V>();
  return (key) => {
    if (!values.has(key.id)) values.set(key.id, compute(key));
    return values.get(key.id) as V;
  };
}

export function modifiersOf(declared: CompilerSymbol['valueDeclaration']): ModifierFlags {
  return (declared?.resolve() as { modifierFlags?: ModifierFlags } | undefined)?.modifierFlags ?? ModifierFlags.None;
}

/** Anonymous types and functions have symbols too, with names such as `__type`. */
export function nameOf(symbol: CompilerSymbol | undefined): string | undefined {
  return symbol === undefined || /^(__|")/.test(symbol.name) ? undefined : symbol.name;
}

const FUNCTIONS = new Set([SyntaxKind.FunctionType, SyntaxKind.MethodSignature, SyntaxKind.MethodDeclaration]);

/** The type of a method, or `() => T`: it has call signatures and nothing else. Most types of the package are such. */
function isOnlyCallable(type: Type): boolean {
  if (!type.isObjectType() || !(type.objectFlags & ObjectFlags.Anonymous)) return false;
  const declarations = type.getSymbol()?.declarations ?? [];
  return declarations.length > 0 && declarations.every(({ kind }) => FUNCTIONS.has(kind));
}

/** As `Checker.isTupleType`, without a round trip. */
export const isTuple = (type: Type): boolean => type.isTypeReference() && type.getTarget().isTupleType();

export class TypeFacts {
  readonly #checker: Checker;
  readonly #isOwn: Loaded['isOwn'];

  constructor({ checker, isOwn }: Pick<Loaded, 'checker' | 'isOwn'>) {
    this.#checker = checker;
    this.#isOwn = isOwn;
  }

  /** The name of a type that the package declares. */
  readonly name = cached((type: Type) => {
    const symbol = [type.getAliasSymbol(), type.getSymbol()].find(
      (each) => each !== undefined && each.flags & SymbolFlags.Type && this.#isOwn(each),
    );
    return nameOf(symbol);
  });

  readonly alternatives = cached((type: Type): readonly Type[] => (type.isUnionType() ? type.getTypes() : [type]));

  /** Members by name, private ones included. The compiler numbers a key that is a symbol; that number is dropped. */
  readonly members = cached((type: Type): ReadonlyMap<string, Member> => {
    const symbols = isOnlyCallable(type) ? [] : this.#checker.getPropertiesOfType(type);
    const types = symbols.length === 0 ? [] : this.#checker.getTypeOfSymbol(symbols);
    return new Map(
      symbols.map((symbol, i) => {
        const optional = (symbol.flags & SymbolFlags.Optional) !== 0;
        const getterOnly = (symbol.flags & SymbolFlags.Accessor) === SymbolFlags.GetAccessor;
        const own = this.#isOwn(symbol) ? modifiersOf(symbol.valueDeclaration) : ModifierFlags.None;
        const hidden = symbol.name.includes('#private') ? ModifierFlags.Private : ModifierFlags.None;
        const modifiers = own | hidden | (getterOnly ? ModifierFlags.Readonly : ModifierFlags.None);
        return [symbol.name.replace(/^__@(\w+)@\d+$/, '[$1]'), { symbol, type: types[i] as Type, optional, modifiers }];
      }),
    );
  });

  readonly indexes = cached((type: Type) => (isOnlyCallable(type) ? [] : this.#checker.getIndexInfosOfType(type)));

  readonly signatures = {
    [SignatureKind.Call]: cached((type: Type) => this.#checker.getSignaturesOfType(type, SignatureKind.Call)),
    [SignatureKind.Construct]: cached((type: Type) =>
      isOnlyCallable(type) ? [] : this.#checker.getSignaturesOfType(type, SignatureKind.Construct),
    ),
  };

  readonly result = cached((signature: Signature) => this.#checker.getReturnTypeOfSignature(signature) as Type);

  /** The symbol that an export stands for. */
  readonly resolved = cached((symbol: CompilerSymbol) =>
    symbol.flags & SymbolFlags.Alias ? this.#checker.getAliasedSymbol(symbol) : symbol,
  );

  /** Unlike the flags of a symbol, the module object knows that `export type { SomeClass }` exports no value. */
  readonly exportedValues = cached((module: CompilerSymbol) => this.members(this.#checker.getTypeOfSymbol(module) as Type));

  readonly declaredType = cached((symbol: CompilerSymbol) => this.#checker.getDeclaredTypeOfSymbol(symbol));

  readonly constraint = cached((parameter: Type) => this.#checker.getBaseConstraintOfType(parameter) ?? this.#checker.getUnknownType());

  /** What may be assigned to a member. A setter may accept more than its getter returns. */
  writeType({ symbol, type }: Member): Type {
    if (!(symbol.flags & SymbolFlags.SetAccessor)) return type;
    const setter = symbol.declarations.find(({ kind }) => kind === SyntaxKind.SetAccessor)?.resolve() as SetAccessorDeclaration;
    const declared = setter.parameters[0]?.type;
    return (declared && this.#checker.getTypeFromTypeNode(declared)) ?? type;
  }

  /** A class with private or protected members: a program can extend it, but cannot write an object of that type. */
  readonly isNominal = cached((type: Type) =>
    [...this.members(type).values()].some(({ modifiers }) => modifiers & ModifierFlags.NonPublicAccessibilityModifier),
  );

  readonly parameters = cached((signature: Signature): readonly Parameter[] =>
    signature.getParameters().map((symbol, i) => {
      const declared = symbol.valueDeclaration?.resolve() as ParameterDeclaration | undefined;
      const rest = declared?.dotDotDotToken !== undefined;
      return { type: this.#checker.getParameterType(signature, i) as Type, optional: rest || declared?.questionToken !== undefined, rest };
    }),
  );

  readonly instance = cached((type: Type): Instance | undefined => {
    const alias = type.getAliasSymbol();
    const aliasArguments = alias === undefined ? [] : type.getAliasTypeArguments();
    const isGenericAlias = alias !== undefined && aliasArguments.length > 0 && this.#isOwn(alias);
    if (isGenericAlias && this.declaredType(alias).id !== type.id) return { generic: alias, typeArguments: aliasArguments };
    if (!type.isTypeReference() || type.getTarget().id === type.id) return undefined;
    const generic = type.getSymbol();
    if (generic === undefined) return undefined;
    const count = this.typeParameters(generic).length;
    return { generic, typeArguments: this.#checker.getTypeArguments(type).slice(0, count) };
  });

  readonly typeParameters = cached((symbol: CompilerSymbol): readonly TypeParameterDeclaration[] => {
    const declarations = symbol.declarations.map((each) => each.resolve() as { typeParameters?: readonly TypeParameterDeclaration[] });
    return [...(declarations.find((each) => each.typeParameters !== undefined)?.typeParameters ?? [])];
  });

  /** What a type parameter means to a program that does not know of it: its default, or else its constraint. */
  readonly defaultOf = cached((parameter: Type): Type | undefined => {
    const declared = parameter.getSymbol()?.declarations[0]?.resolve() as TypeParameterDeclaration | undefined;
    const node = declared?.defaultType ?? declared?.constraint;
    return node && this.#checker.getTypeFromTypeNode(node);
  });

  /** A type that the compiler cannot expand before its type parameters are known, such as `T[K]` or a conditional type. */
  isDeferred(type: Type): boolean {
    if (type.flags & (TypeFlags.Conditional | TypeFlags.IndexedAccess | TypeFlags.Index | TypeFlags.Substitution)) return true;
    const isMapped = type.isObjectType() && (type.objectFlags & ObjectFlags.Mapped) !== 0;
    return isMapped && this.members(type).size === 0 && this.indexes(type).length === 0;
  }

  isStructured(type: Type): boolean {
    return (type.flags & (TypeFlags.Object | TypeFlags.Intersection)) !== 0;
  }

  readonly text = cached((type: Type) => this.#checker.typeToString(type, undefined, NodeBuilderFlags.NoTruncation));

  /** The text of what an alias stands for. */
  readonly expandedText = cached((type: Type) =>
    this.#checker.typeToString(type, undefined, NodeBuilderFlags.NoTruncation | NodeBuilderFlags.InTypeAlias),
  );
}
