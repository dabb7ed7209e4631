/** Splits the text of a value into numbers and words, so that an identifier is found in any type: text, JSON, an array or bytes. */

const TIME_TYPE = /^(date|interval|time|timestamp)\b(?!\.)/;
const FRACTION_TYPE = /^(numeric|real|double precision)\b/;
const UUID = /\b([0-9a-f]{8})-([0-9a-f]{4})-([0-9a-f]{4})-([0-9a-f]{4})-([0-9a-f]{12})\b/g;
/** The digits in a timestamp, a UUID or a hash are no numbers of their own. */
const TOKEN = /\d{4}-\d\d-\d\d[ t]\d\d:\d\d:\d\d(?:\.\d+)?(?:[+-]\d\d(?::\d\d)?)?|[0-9a-f]{32,128}|\d+|[a-z\u00c0-\u1fff\u3040-\ud7ff]+/g;

export const isTimeType = (type: string): boolean => TIME_TYPE.test(type);
/** Whether a token is a whole number that `bigint` may hold. */
export const isNumber = (token: string): boolean => /^\d{1,19}$/.test(token);

export const LONGEST_SERIAL = 100;

/** The last number of a short value. A placeholder such as `draft` or 0 has none. */
export function serialOf(value: string | null): { readonly prefix: string; readonly digits: string; readonly number: bigint } | null {
  const match = value === null || value.length > LONGEST_SERIAL ? null : /(?<!\d)(\d+)\D*$/.exec(value);
  const digits = match?.[1] ?? '0';
  const number = BigInt(digits);
  return match === null || number === 0n ? null : { prefix: match.input.slice(0, match.index), digits, number };
}

function tokensInText(text: string): string[] {
  const unescaped = text.replace(/\\u([0-9a-fA-F]{4})/g, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
  const tokens = unescaped.toLowerCase().replace(UUID, '$1$2$3$4$5').match(TOKEN) ?? [];
  return tokens.map((token) => (token[0] === '0' ? token.replace(/^0+(?=\d)/, '') : token));
}

/** Bytes may be text, or an integer in either byte order. Random bytes, such as a hash, are one token. */
function tokensInBytes(hex: string): string[] {
  const bytes = Buffer.from(hex, 'hex');
  const text = bytes.toString();
  const isInteger = [2, 4, 8].includes(bytes.length);
  const integers = isInteger ? [hex, Buffer.from(bytes).reverse().toString('hex')].map((digits) => String(BigInt(`0x${digits}`))) : [];
  const isHash = bytes.length <= 64 && text.includes('\ufffd');
  return integers.concat(isHash ? [hex] : tokensInText(text));
}

export function tokensOf(type: string, value: string | null): readonly string[] {
  if (value === null) return [];
  if (isTimeType(type) || /^[1-9]\d*$/.test(value)) return [value];
  if (FRACTION_TYPE.test(type) && /^-?\d+\.\d+$/.test(value)) return [value.replace(/^-|\.0+$/g, '')];
  if (type === 'bytea[]' || /^\\x[0-9a-f]*$/.test(value)) return (value.match(/(?<=\\x)[0-9a-f]+/g) ?? []).flatMap(tokensInBytes);
  return tokensInText(value);
}
