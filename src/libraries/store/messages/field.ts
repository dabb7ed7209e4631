/** Describes a protobuf message as a table of fields, from which its TypeScript type and both of its encodings follow. */

/** Bytes as a string with one character (0 to 255) for each. Such strings are compact, and `<` orders them as etcd orders keys. */
export type ByteString = string;

/** `int` is an int64 as a number, limited to the safe integers. `id` (int64) and `unsignedId` (uint64) keep all 64 bits. */
export type FieldKind = 'bytes' | 'text' | 'bool' | 'int' | 'id' | 'unsignedId' | 'enum' | 'message';

interface FieldSpec<T> {
  readonly number: number;
  readonly kind: FieldKind;
  readonly repeated?: boolean;
  readonly names?: readonly string[];
  readonly type?: () => MessageType<object>;
  /** Only carries the type. */
  readonly value?: T;
}

export interface Field {
  readonly name: string;
  /** The name in lower camel case, which the JSON form accepts too. */
  readonly jsonName: string;
  readonly number: number;
  readonly kind: FieldKind;
  readonly repeated: boolean;
  /** The names of an enum's values. */
  readonly names: readonly string[];
  readonly type: () => MessageType<object>;
}

export interface MessageType<T extends object> {
  readonly fields: readonly Field[];
  readonly byNumber: readonly (Field | undefined)[];
  /** Only carries the type. */
  readonly value?: T;
}

export type ValueOf<M> = M extends { readonly value?: infer T } ? T : never;

export const bytes = (number: number): FieldSpec<ByteString> => ({ number, kind: 'bytes' });
export const text = (number: number): FieldSpec<string> => ({ number, kind: 'text' });
export const bool = (number: number): FieldSpec<boolean> => ({ number, kind: 'bool' });
export const int = (number: number): FieldSpec<number> => ({ number, kind: 'int' });
export const id = (number: number): FieldSpec<bigint> => ({ number, kind: 'id' });
export const unsignedId = (number: number): FieldSpec<bigint> => ({ number, kind: 'unsignedId' });
export const repeated = <T>(spec: FieldSpec<T>): FieldSpec<readonly T[]> => ({ ...(spec as FieldSpec<never>), repeated: true });

/** `values` must list the enum's values in order, from 0. */
export const enumerated = (number: number, values: Readonly<Record<string, number>>): FieldSpec<number> => ({
  number,
  kind: 'enum',
  names: Object.keys(values),
});

/** A function stands for a type that is defined further down. */
export const nested = <T extends object>(number: number, type: MessageType<T> | (() => MessageType<T>)): FieldSpec<T> => ({
  number,
  kind: 'message',
  type: typeof type === 'function' ? type : () => type,
});

const noFields: MessageType<object> = { fields: [], byNumber: [] };

/** As in proto3, an absent field means 0, false or empty. */
export function message<F extends Record<string, FieldSpec<unknown>>>(
  specs: F,
): MessageType<{ [K in keyof F]?: ValueOf<F[K]> | undefined }> {
  const fields = Object.entries(specs).map(
    ([name, spec]): Field => ({
      name,
      jsonName: name.replace(/_(.)/g, (_, letter: string) => letter.toUpperCase()),
      number: spec.number,
      kind: spec.kind,
      repeated: spec.repeated ?? false,
      names: spec.names ?? [],
      type: spec.type ?? (() => noFields),
    }),
  );
  const byNumber: Field[] = [];
  for (const field of fields) byNumber[field.number] = field;
  return { fields, byNumber };
}
