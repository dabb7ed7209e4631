/** Chooses one media type of an operation's body, and reads its shape. */
import { parseJson } from '../../../../base/core/index.ts';
import { asObject, asString, type Fields, valueAt } from '../source/json.ts';
import { withExample } from '../source/shapes.ts';
import type { Body, Encoding, Property, Shape } from '../source/source.ts';
import { AS_JSON, COLLECTION_FORMAT, readSerialization } from './parameters.ts';
import type { SchemaReader } from './schemas.ts';

/** The preferred media types come first. */
const ENCODINGS: readonly (readonly [Encoding, RegExp])[] = [
  ['json', /^application\/json$/i],
  ['json', /json(?!-seq)|^(\*|application)\/\*/i],
  ['multipart', /^multipart\/(form-?data|\*)/i],
  ['form', /urlencoded/i],
];
const EXACT_MEDIA_TYPE = /^[\w.+-]+\/[\w.+-]+( *;[ -~]*)?$/;

const isFile = (shape: Shape): boolean => (shape.items ?? shape).type === 'file';
const hasFile = ({ shape }: Body): boolean => shape.properties?.some((field) => isFile(field.shape)) === true;

/** Applies the Encoding Object of a form's field. */
function readFormField(field: Property, encoding: Encoding, media: Fields, schemas: SchemaReader): Property {
  const { name, shape } = field;
  const declared = asObject(valueAt(media, ['encoding', name]));
  const contentType = asString(declared.contentType);
  if (declared.headers !== undefined) schemas.omissions.add('the headers of a part of a form');
  if (isFile(shape)) {
    const file: Shape = { type: 'file', format: contentType || (shape.items ?? shape).format };
    return { ...field, shape: shape.type === 'file' ? file : { ...shape, items: file } };
  }
  const format = valueAt(media, ['schema', 'properties', name, COLLECTION_FORMAT]);
  if ((format ?? declared.style ?? declared.explode ?? declared.allowReserved) === undefined) {
    const isJson = contentType.includes('json');
    if (!/^(text\/plain|$)/.test(contentType) && (encoding === 'multipart' || !isJson))
      schemas.omissions.add(`the Content-Type ${contentType} of a part of a form`);
    if (isJson) return { ...field, serialization: AS_JSON };
    if (shape.type !== 'array') return field;
  }
  return { ...field, serialization: readSerialization({ ...declared, [COLLECTION_FORMAT]: format }, 'query', schemas.omissions) };
}

function readStructured(encoding: Encoding, type: string, media: Fields, schemas: SchemaReader): Body {
  const example = schemas.readExample(media);
  const shape = withExample(schemas.read(media.schema ?? media.itemSchema), typeof example === 'string' ? parseJson(example) : example);
  const mediaType = type !== 'application/json' && EXACT_MEDIA_TYPE.test(type) ? type : undefined;
  if (shape.type === 'file' && encoding === 'json') return { encoding: 'raw', shape, mediaType };
  // One item is a whole body of JSON Lines.
  if (encoding === 'json') return { encoding, mediaType, shape: /ndjson|jsonl/.test(type) ? (shape.items ?? shape) : shape };
  return { encoding, shape: { ...shape, properties: shape.properties?.map((field) => readFormField(field, encoding, media, schemas)) } };
}

/** A body that is one text or file. Null if it has a structure that cannot be written, as XML has. */
function readRaw(type: string, media: Fields, schemas: SchemaReader): Body | null {
  const mediaType = EXACT_MEDIA_TYPE.test(type) ? type : undefined;
  const shape = schemas.read(media.schema);
  const example = schemas.readExample(media) ?? shape.example;
  if (type.startsWith('multipart/')) return null;
  if (typeof example === 'string' && shape.type !== 'file')
    return { encoding: 'raw', mediaType, shape: { type: 'string', choices: [example] } };
  if (shape.type === 'object' || shape.type === 'array' || /[/+]xml/.test(type)) return null;
  const isText = shape.type === 'unknown' ? type.startsWith('text/') : shape.type !== 'file';
  return { encoding: 'raw', mediaType, shape: isText ? shape : { type: 'file', format: type } };
}

export function readBody(operation: Fields, parameters: readonly Fields[], schemas: SchemaReader): Body | null {
  const content = Object.entries(asObject(schemas.resolve(operation.requestBody).content)).map(([type, media]) => ({
    type,
    media: schemas.resolve(media),
  }));
  const bodies = ENCODINGS.flatMap(([encoding, pattern]) => {
    const found = content.find(({ type }) => pattern.test(type));
    return found === undefined ? [] : readStructured(encoding, found.type, found.media, schemas);
  });
  const body =
    bodies.find((candidate) => candidate.encoding === 'multipart' && hasFile(candidate)) ??
    bodies[0] ??
    content.flatMap(({ type, media }) => readRaw(type, media, schemas) ?? [])[0];
  if (body !== undefined) return hasFile(body) ? { encoding: 'multipart', shape: body.shape } : body;
  const [unsupported] = content;
  if (unsupported !== undefined) {
    schemas.omissions.add(`a body of the media type ${unsupported.type}`);
    return { encoding: unsupported.type.includes('multipart') ? 'multipart' : 'json', shape: schemas.read(unsupported.media.schema) };
  }
  // Many documents of version 3 still describe the body as version 2 did.
  const legacy = parameters.find((parameter) => parameter.in === 'body');
  return legacy === undefined ? null : { encoding: 'json', shape: schemas.read(legacy.schema) };
}
