/** What makes a received request or response malformed (RFC 9113, section 8), as nghttp2 checks it for Node.js. */
import type { HeaderField } from '../../../../../wire/index.ts';

const TOKEN = /^[\w!#$%&'*+.^`|~-]+$/;
const VALUE = /^[\t\x20-\x7e\x80-\xff]*$/;
const AUTHORITY = /^[\w!$%&'()*+,.:;=@[\]~-]+$/;
const CONNECTION_HEADERS = new Set(['connection', 'keep-alive', 'proxy-connection', 'transfer-encoding', 'upgrade']);

const REQUEST_PSEUDO_HEADERS = new Map([
  [':method', TOKEN],
  [':scheme', /^[a-z][a-z\d+.-]*$/i],
  [':authority', AUTHORITY],
  [':path', /^[\x21-\x7e\x80-\xff]+$/],
  [':protocol', /^[\x21-\x7e\x80-\xff]+$/],
]);
const RESPONSE_PSEUDO_HEADERS = new Map([[':status', /^(?!101)[1-9]\d\d$/]]);

export interface FieldRules {
  /** Whitespace around a value makes the field invalid. */
  readonly isStrict: boolean;
  readonly allowsExtendedConnect: boolean;
}

interface Block {
  /** Without invalid regular fields, which Node.js ignores. */
  readonly fields: readonly HeaderField[];
  /** The pseudo-headers, `host` and `content-length`. */
  readonly unique: ReadonlyMap<string, string>;
}

function isIgnored({ name, value }: HeaderField, { isStrict }: FieldRules): boolean {
  if (!TOKEN.test(name) || !VALUE.test(value)) return true;
  return name === 'host' ? value !== '' && !AUTHORITY.test(value) : isStrict && /^[ \t]|[ \t]$/.test(value);
}

function readBlock(received: readonly HeaderField[], pseudoHeaders: ReadonlyMap<string, RegExp>, rules: FieldRules): Block | null {
  const fields: HeaderField[] = [];
  const unique = new Map<string, string>();
  let hasRegularField = false;
  for (const field of received) {
    const { name, value } = field;
    const isPseudo = name.startsWith(':');
    if (isPseudo ? hasRegularField || pseudoHeaders.get(name)?.test(value) !== true : /[A-Z]/.test(name)) return null;
    hasRegularField ||= !isPseudo;
    if (!isPseudo && isIgnored(field, rules)) continue;
    if (CONNECTION_HEADERS.has(name) || (name === 'te' && value.toLowerCase() !== 'trailers')) return null;
    if (unique.has(name) || (name === 'content-length' && !/^\d+$/.test(value))) return null;
    if (isPseudo || name === 'content-length' || (name === 'host' && pseudoHeaders === REQUEST_PSEUDO_HEADERS)) unique.set(name, value);
    fields.push(field);
  }
  return { fields, unique };
}

function isCompleteRequest({ unique }: Block, { allowsExtendedConnect }: FieldRules): boolean {
  const [method, scheme, path] = [unique.get(':method'), unique.get(':scheme'), unique.get(':path')];
  const hasAuthority = unique.has(':authority');
  if (unique.has(':protocol')) {
    if (!allowsExtendedConnect || method !== 'CONNECT' || !hasAuthority) return false;
  } else if (method === 'CONNECT') return hasAuthority && scheme === undefined && path === undefined;
  if (method === undefined || scheme === undefined || path === undefined || !(hasAuthority || unique.get('host'))) return false;
  return !/^https?$/i.test(scheme) || path.startsWith('/') || (method === 'OPTIONS' && path === '*');
}

/** The message that arrives on one stream. Methods that read a block return the fields to pass on, or null if it is malformed. */
export class IncomingMessage {
  /** Of the request, whichever side has sent it. */
  method: string | undefined;
  #hasHead = false;
  #declaredLength: number | null = null;
  #length = 0;

  /** The request or the final response has arrived, so another block would be the trailers. */
  get hasHead(): boolean {
    return this.#hasHead;
  }

  get isComplete(): boolean {
    return this.#hasHead && (this.#declaredLength ?? this.#length) === this.#length;
  }

  /** A promised request is followed by its response. */
  readRequest(received: readonly HeaderField[], rules: FieldRules, isPromised: boolean): readonly HeaderField[] | null {
    const block = readBlock(received, REQUEST_PSEUDO_HEADERS, rules);
    if (block === null || !isCompleteRequest(block, rules)) return null;
    this.method = block.unique.get(':method');
    if (isPromised) return this.method === 'CONNECT' ? null : block.fields;
    this.#beginBody(this.method === 'CONNECT' ? undefined : block.unique.get('content-length'));
    return block.fields;
  }

  readResponse(received: readonly HeaderField[], rules: FieldRules): readonly HeaderField[] | null {
    const block = readBlock(received, RESPONSE_PSEUDO_HEADERS, rules);
    if (block === null || !block.unique.has(':status')) return null;
    const status = Number(block.unique.get(':status'));
    const length = block.unique.get('content-length');
    if (status < 200) return length === undefined ? block.fields : null;
    if (status === 204 && (length ?? '0') !== '0') return null;
    const isTunnel = this.method === 'CONNECT' && status < 300;
    const hasBody = this.method !== 'HEAD' && status !== 204 && status !== 304;
    if (isTunnel) this.#beginBody(undefined);
    else this.#beginBody(hasBody ? length : '0');
    return isTunnel || status === 204 ? block.fields.filter(({ name }) => name !== 'content-length') : block.fields;
  }

  readTrailers(received: readonly HeaderField[], rules: FieldRules): readonly HeaderField[] | null {
    return readBlock(received, new Map(), rules)?.fields ?? null;
  }

  /** Returns false if the message may not have that much data. */
  addData(length: number): boolean {
    this.#length += length;
    return length === 0 || (this.#hasHead && this.#length <= (this.#declaredLength ?? this.#length));
  }

  #beginBody(declaredLength: string | undefined): void {
    this.#hasHead = true;
    this.#declaredLength = declaredLength === undefined ? null : Number(declaredLength);
  }
}
