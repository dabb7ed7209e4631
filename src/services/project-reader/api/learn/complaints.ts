/** Reads the validation messages of Joi, Zod, class-validator, Ajv, express-validator, Mongoose, Prisma and hand-written checks. */
import { isObject, parseJson } from '../../../../base/core/index.ts';
import { flatten, splitWords } from '../../../recording/index.ts';
import { asArray, asObject, asString, listMembers, listScalars } from '../source/json.ts';
import type { Shape } from '../source/source.ts';
import type { Answer } from '../workflow/interpreter.ts';

export interface Complaint {
  /** The field, after the objects that hold it. */
  readonly path: readonly string[];
  readonly text: string;
}

const MAX_TEXT = 4000;
const MAX_REASON = 140;
const GENERIC_KEY =
  /^(|message|messages|msg|error|errors|detail|details|title|status|statuscode|code|type|name|data|reason|description|stack|path|url|method|timestamp|success|issues|formerrors|body|cause|summary)$/;
const NO_FIELD =
  /^(body|query|params|payload|field|fields|value|is|are|the|a|an|this|all|and|or|it|input|request|data|string|authentication|authorization|login|\d+)$/i;
const MISSING = [
  /required property ['"]([\w.]+)['"]/g,
  /(?:argument|path|column|field|parameter) [`'"]([\w.]+)[`'"]/gi,
  /missing (?:required )?(?:fields?|parameters?|property):? [`'"]?([\w.]+)/gi,
  /([\w.]+)[`'"]? (?:field )?(?:is required|is missing|are required|should not be|must be|must not be|cannot be (?:null|empty|blank)|can't be blank)/g,
];

const MISSING_LIST =
  /((?:\w{1,40}(?:,? and |, )){1,12}\w+) (?:are |is )?(?:required|needed|missing)|(?:provide|fields:) ((?:\w{1,40}(?:,? and |, )){1,12}\w+)/;

export const isConflict = ({ status, text, logged = '' }: Answer): boolean =>
  status === 409 || /already|duplicate|unique|taken|in use|E11000|P2002|(?<!not |n't |not)exists/i.test(text.slice(0, MAX_TEXT) + logged);

const splitFieldPath = (path: unknown): string[] =>
  [path]
    .flat()
    .flatMap((key) => (typeof key === 'string' ? key.split(/[./[\]]/) : []))
    .filter((key) => /^[A-Za-z_][\w-]*$/.test(key) && !/^(body|query|params|payload)$/.test(key));

/** An error page without its markup, and a message without its stack trace. */
const plainText = (text: string): string =>
  (/<pre>(.*?)(<br>|<\/pre>)/s.exec(text.slice(0, MAX_TEXT))?.[1] ?? text.slice(0, MAX_TEXT))
    .replace(/<\/?[a-z!][^<>]*>/gi, ' ')
    .replace(/&quot;|&#39;/g, '"')
    .replace(/\n\s+at .*/s, '');

function readSentences(message: string, known: readonly string[]): Complaint[] {
  const sentences = plainText(message).split(/[;\n]|, (?="|body\/|\w+: )|\. (?=[A-Z])/);
  return sentences.flatMap((text) => {
    const words = ` ${splitWords(text.replace(/(one of|values:|expected).*/i, '')).join(' ')} `;
    const mentioned = known.filter((name) => !NO_FIELD.test(name) && words.includes(` ${splitWords(name).join(' ')} `));
    const specific = mentioned.filter((name) => !mentioned.some((other) => other !== name && flatten(other).includes(flatten(name))));
    const listed = (MISSING_LIST.exec(text)?.slice(1).find(Boolean) ?? '').split(/,? and |, /).filter(Boolean);
    const named = [...listed, ...MISSING.flatMap((pattern) => [...text.matchAll(pattern)].map(([, name]) => name))].map(splitFieldPath);
    const isNew = (path: readonly string[]): boolean => {
      const name = path.at(-1) ?? 'field';
      return known.includes(name) || (!NO_FIELD.test(name) && !specific.some((other) => flatten(other).includes(flatten(name))));
    };
    const exact = named
      .filter(isNew)
      .map((path) => path.map((key) => (known.includes(key) ? key : key.replace(/^[A-Z](?=[a-z])/, (first) => first.toLowerCase()))));
    const isList = / and |, /.test(text) && /required|provide|missing/i.test(text);
    const paths = exact.length > 0 && !isList ? exact : [...exact, ...specific.map((name) => [name])];
    return paths.map((path) => ({ path, text }));
  });
}

/** An entry of a list of issues, which names its field. */
function readIssue(issue: unknown): Complaint[] {
  const { path, param, field, property, instancePath, loc, message, msg, constraints, keys, params, statusCode, timestamp } =
    asObject(issue);
  if ((message ?? msg ?? constraints) === undefined || (statusCode ?? timestamp) !== undefined) return [];
  const named = splitFieldPath(field ?? property ?? param ?? instancePath ?? loc ?? path);
  const { missingProperty, additionalProperty } = asObject(params);
  const inner = [...asArray(keys), missingProperty, additionalProperty].filter((key) => typeof key === 'string');
  const { value: _sent, ...rest } = asObject(issue);
  const text = JSON.stringify(rest).replaceAll('\\"', '"');
  if (inner.length > 0) return inner.map((key) => ({ path: [...named, key], text }));
  return named.length === 0 ? [] : [{ path: named, text }];
}

/** Some services put the JSON of their issues into a message. */
function unwrap(body: unknown): unknown[] {
  const nested = listScalars(body).filter(({ value }) => /^\[\s*\{/.test(String(value)));
  return nested.map(({ value }) => parseJson(String(value))).filter(Array.isArray);
}

/** `known`: the names of the request's fields. There is one complaint for each field. */
export function readComplaints({ body, text, logged }: Answer, known: readonly string[]): Complaint[] {
  const roots = [body, ...unwrap(body)];
  let complaints = listMembers(roots).flatMap(({ value }) => (isObject(value) ? readIssue(value) : []));
  if (complaints.length === 0)
    complaints = listScalars(body ?? text).flatMap(({ path, key, value }) => {
      if (typeof value !== 'string' || /^(path|url|timestamp)$/.test(key)) return [];
      const isUnderErrors = path.slice(0, -1).some((step) => /error|detail|message|validation/i.test(String(step)));
      const isField = isUnderErrors && (known.includes(key) ? key !== 'message' : !GENERIC_KEY.test(flatten(key)));
      if (!isField) return readSentences(value, known);
      const holders = path.filter((step) => typeof step === 'string' && step !== key && known.includes(step));
      return [{ path: splitFieldPath([...holders, key]), text: value }];
    });
  if (complaints.length === 0 && logged !== undefined) complaints = readSentences(logged, known);
  const merged = new Map<string, Complaint>();
  for (const { path, text: part } of complaints.filter((complaint) => complaint.path.length > 0))
    merged.set(path.join('.'), { path, text: `${merged.get(path.join('.'))?.text ?? ''}${part}\n` });
  return [...merged.values()];
}

export function findMissingHeader({ text }: Answer): string | undefined {
  const patterns = [
    /(\w+(?:-\w+)+)\W{0,3} header (?:is )?(?:required|missing)/i,
    /(?:missing(?: required)? header|headers must have required property)\W+([\w-]+)/i,
  ];
  const name = patterns.map((pattern) => pattern.exec(text.slice(0, MAX_TEXT))?.[1]).find(Boolean);
  return /^(authorization|content-type)$/i.test(name ?? '') ? undefined : name;
}

export const forbidsField = ({ text }: Complaint): boolean =>
  /should not exist|not allowed(?! to be)|unrecognized|unknown (arg|field|key|prop)|additional ?propert|unexpected (field|prop)/i.test(
    text,
  );

function readChoices(text: string): string[] | undefined {
  const listed =
    /"(?:options|values|allowedValues|choices)":\[([^\]]+)\]/.exec(text)?.[1] ??
    /(?:one of(?: the following(?: values)?)?|expected(?= ['"]\w+['"] ?\|)|either|allowed values(?: are)?):? ?\[?([^\]\n}]+)/i.exec(
      text,
    )?.[1];
  const choices = listed
    ?.replace(/, received.*/, '')
    .split(/[,|]| or /)
    .map((choice) => choice.replace(/^[\s'"]+|[\s'".]+$/g, ''));
  const usable = choices?.filter((choice) => /^[\w -]{1,40}$/.test(choice));
  return usable?.length ? usable : undefined;
}

/** The shape that the complaint asks for. */
export function correctShape(shape: Shape, { text }: Complaint): Shape {
  const expected =
    /(?:must be|should be|expected|of type|cast to|"rule)["':\s]+(?:of type )?(?:an? )?(?:valid |positive |non-empty )?(string|number|numeric|integer|int|float|boolean|array|object)\b(?! string)/i
      .exec(text)?.[1]
      ?.toLowerCase();
  const type = (/^(numeric|int|float|integer)$/.test(expected ?? '') ? 'number' : expected) as Shape['type'] | undefined;
  const formats = {
    email: /(valid|an) e-?mail|(format |rule":)"email"/i,
    phone: /valid (mobile|phone)|"mobile"/i,
    uuid: /uuid|guid/i,
    uri: /\bur[il]\b/i,
    'date-time': /iso ?8601|date-?time|(valid|a) date|rule":"date/i,
    objectid: /mongo(db)? ?id|objectid/i,
  };
  const format = Object.entries(formats).find(([, pattern]) => pattern.test(text))?.[0];
  const min =
    /(?:at least|(?<!not have |not be |no )more than|longer than or equal to|greater than or equal to|not be less than|(?:fewer|shorter) than(?! or)|minimum(?: of| length)?|"min|between|>=)["':\s]*(\d+)/i.exec(
      text,
    )?.[1];
  const max =
    /(?:at most|(?:shorter|less) than or equal to|not (?:be greater|have more|be longer) than|exceed|maximum(?: of| length)?|"max|between \d+ and|<=)["':\s]*(\d+)/i.exec(
      text,
    )?.[1];
  const exact = /(?:exactly |length must be |"size":)(\d+)/.exec(text)?.[1];
  const isEach = /each value/.test(text) && shape.type === 'array';
  const changesType = type !== undefined && !isEach && type !== shape.type && !(type === 'number' && shape.type === 'integer');
  const choices = readChoices(text);
  return {
    ...(changesType ? { type } : shape),
    ...(format !== undefined && { format }),
    ...(choices !== undefined && { choices }),
    ...(min !== undefined && { min: Number(min) }),
    ...(max !== undefined && { max: Number(max) }),
    ...(exact !== undefined && { min: Number(exact), max: Number(exact) }),
  };
}

/** What the service said, in one short line and without what looks like a token. */
export function summarize({ body, text, logged }: Answer): string {
  const messages = listScalars(body).filter(
    ({ key, value }) =>
      typeof value === 'string' && !/^(path|url|timestamp|method|status|type|location|name|value|code|rule|requestId)$/.test(key),
  );
  const labelled = messages.map(({ key, value }) => (GENERIC_KEY.test(flatten(key)) ? asString(value) : `${key}: ${value}`));
  const said = body === undefined ? plainText(text) : [...new Set(labelled)].join('; ');
  const line = plainText(logged === undefined ? said : `${said.slice(0, 30)}; its log: ${logged}`)
    .replace(/(?=[\w.-]*\d)[\w.-]{32,}/g, '...')
    .replace(/[\s\p{Cc}]+/gu, ' ')
    .trim();
  return line.length > MAX_REASON ? `${line.slice(0, MAX_REASON)}...` : line;
}
