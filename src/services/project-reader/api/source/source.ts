/** What a description says about an API. It is plain data without cycles, and may be incomplete or wrong. */
import type { Json } from './json.ts';

export const METHODS = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'] as const;
export type Method = (typeof METHODS)[number];

/** A `raw` body is one text or file. */
export type Encoding = 'json' | 'form' | 'multipart' | 'raw';

/** How a parameter or a field of a form is written. The delimited styles of OpenAPI are `form` with another delimiter. */
export interface Serialization {
  readonly style: 'form' | 'simple' | 'label' | 'matrix' | 'deepObject' | 'json';
  readonly explode: boolean;
  /** Between the items of a value that is not exploded. */
  readonly delimiter: string;
  readonly allowReserved?: boolean;
}

/** A JSON schema without references and alternatives. */
export interface Shape {
  readonly type: 'string' | 'number' | 'integer' | 'boolean' | 'array' | 'object' | 'file' | 'unknown';
  /** For a file, it may be a list of media types. */
  readonly format?: string | undefined;
  readonly example?: Json | undefined;
  readonly choices?: readonly Json[] | undefined;
  readonly pattern?: string | undefined;
  /** A text that matches `pattern`. */
  readonly patternSample?: string | undefined;
  /** The bounds of a number, or of the length of a string or an array. */
  readonly min?: number | undefined;
  readonly max?: number | undefined;
  readonly multipleOf?: number | undefined;
  readonly properties?: readonly Property[] | undefined;
  readonly items?: Shape | undefined;
  /** The items of a tuple. */
  readonly prefixItems?: readonly Shape[] | undefined;
}

export interface Property {
  readonly name: string;
  readonly shape: Shape;
  readonly required: boolean;
  readonly serialization?: Serialization | undefined;
}

export interface Parameter extends Property {
  readonly place: 'path' | 'query' | 'header' | 'cookie';
}

export interface Body {
  readonly encoding: Encoding;
  readonly shape: Shape;
  /** The Content-Type, unless it is the usual one of the encoding. */
  readonly mediaType?: string | undefined;
}

/** An operation of the source. */
export interface Endpoint {
  /** An identifier that no other endpoint has. */
  readonly name: string;
  readonly method: Method;
  /** With parameters in braces, and without the base path: `/posts/{id}`. */
  readonly path: string;
  /** From the `servers` of the operation or its path. They come before those of the source. */
  readonly basePaths?: readonly string[];
  readonly summary: string;
  /** The project's source has it, and the description does not. */
  readonly isUndescribed?: true;
  readonly parameters: readonly Parameter[];
  readonly body: Body | null;
}

/** A header that carries a token after a prefix, such as `Bearer `. */
export interface TokenHeader {
  readonly name: string;
  readonly prefix: string;
}

export interface ApiSource {
  /** The file, or the route at which the service serves it. */
  readonly location: string;
  /** The base paths that the source suggests, the likeliest first. */
  readonly basePaths: readonly string[];
  readonly tokenHeaders: readonly TokenHeader[];
  readonly endpoints: readonly Endpoint[];
  /** What was left out while reading, as sentences for the user. */
  readonly notes: readonly string[];
}

/** A login that may exist after the project's seeds have run. */
export interface SeededAccount {
  /** An email address or a user name. */
  readonly login: string;
  readonly password: string;
}
