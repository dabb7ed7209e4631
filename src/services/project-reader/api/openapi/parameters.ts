/** Reads the parameters of an operation, with their styles. */
import { isObject, parseJson } from '../../../../base/core/index.ts';
import { asObject, asString, type Fields, listObjects } from '../source/json.ts';
import { withExample } from '../source/shapes.ts';
import type { Parameter, Serialization, Shape } from '../source/source.ts';
import type { Omissions } from './omissions.ts';
import type { SchemaReader } from './schemas.ts';

type Place = Parameter['place'];

/** The default comes first. */
const STYLES: { readonly [place in Place]: readonly [Serialization['style'], ...Serialization['style'][]] } = {
  path: ['simple', 'label', 'matrix'],
  query: ['form', 'deepObject'],
  header: ['simple'],
  cookie: ['form'],
};
const DELIMITERS = new Map(Object.entries({ csv: ',', ssv: ' ', tsv: '\t', pipes: '|', spaceDelimited: ' ', pipeDelimited: '|' }));
const HEADER_NAME = /^[\w!#$%&'*+.^`|~-]+$/;
/** The client sets these, and the specification says to ignore the first three. */
const OWN_HEADERS = /^(authorization|content-type|accept|cookie|content-length|host)$/i;

export const COLLECTION_FORMAT = 'x-collection-format';
export const AS_JSON: Serialization = { style: 'json', explode: false, delimiter: ',' };

const isPlace = (place: unknown): place is Place => Object.hasOwn(STYLES, asString(place));

/** The upgrade from Swagger 2 drops the formats that version 3 lacks, but keeps extensions. */
export function markCollectionFormats(document: Fields): void {
  for (const parameter of listObjects(document))
    if (parameter.type === 'array' && typeof parameter.in === 'string')
      Object.assign(parameter, { [COLLECTION_FORMAT]: parameter.collectionFormat ?? 'csv' });
}

/** `declared` is a Parameter Object or an Encoding Object. */
export function readSerialization(declared: Fields, place: Place, omissions: Omissions): Serialization {
  const [usual] = STYLES[place];
  const written = asString(declared[COLLECTION_FORMAT] ?? declared.style ?? declared.collectionFormat) || usual;
  const style = STYLES[place].find((known) => known === written);
  const delimiter = DELIMITERS.get(written);
  if (style === undefined && delimiter === undefined && written !== 'multi') omissions.add(`the style ${written} of a ${place} parameter`);
  return {
    style: style ?? usual,
    explode: typeof declared.explode === 'boolean' ? declared.explode : usual === 'form' && delimiter === undefined,
    delimiter: delimiter ?? ',',
    allowReserved: declared.allowReserved === true,
  };
}

const isCompound = (shape: Shape | undefined): boolean => shape?.type === 'object' || shape?.type === 'array';

function readValue(parameter: Fields, place: Place, schemas: SchemaReader): Pick<Parameter, 'shape' | 'serialization'> {
  const [mediaType, media] = Object.entries(asObject(parameter.content))[0] ?? [];
  const holder = isObject(media) ? media : parameter;
  const example = schemas.readExample(holder) ?? schemas.readExample(parameter);
  const described = schemas.read(holder.schema ?? holder);
  if (mediaType?.includes('json'))
    return { shape: withExample(described, (isCompound(described) && parseJson(asString(example))) || example), serialization: AS_JSON };
  const shape = withExample(described, example);
  const serialization = readSerialization(parameter, place, schemas.omissions);
  const isDeep = serialization.style === 'deepObject';
  if (mediaType !== undefined && isCompound(shape)) schemas.omissions.add(`a parameter of the media type ${mediaType}`);
  if (!isDeep && (isCompound(shape.items) || shape.properties?.some((property) => isCompound(property.shape))))
    schemas.omissions.add('a nested parameter without the style deepObject');
  if (shape.type !== 'object' || shape.properties?.length) return { shape, serialization };
  // An empty object would not be sent at all. Generators also write `object` for a type that they do not know.
  const entry = { name: 'key', shape: schemas.read(schemas.resolve(holder.schema).additionalProperties), required: false };
  return { shape: isDeep ? { ...shape, properties: [entry] } : entry.shape, serialization };
}

export function readParameters(path: string, declared: readonly Fields[], schemas: SchemaReader): Parameter[] {
  const parameters = new Map<string, Parameter>();
  const inPath = [...path.matchAll(/\{([^{}]+)\}/g)].map(([, name]) => name as string);
  for (const name of inPath) parameters.set(`path ${name}`, { name, place: 'path', required: true, shape: { type: 'unknown' } });
  for (const parameter of declared) {
    const name = asString(parameter.name);
    const isMisplaced = inPath.includes(name) && !declared.some((other) => other.name === name && other.in === 'path');
    const place = isMisplaced ? 'path' : parameter.in;
    if (name === '' || place === 'body' || (place === 'header' && OWN_HEADERS.test(name))) continue;
    if (!isPlace(place)) schemas.omissions.add(`a parameter with \`in: ${asString(place)}\``);
    else if (place === 'path' && !inPath.includes(name)) schemas.omissions.add('a path parameter that the path lacks');
    else if (place === 'header' && !HEADER_NAME.test(name)) schemas.omissions.add(`the header name ${JSON.stringify(name)}`);
    else {
      const required = place === 'path' || parameter.required === true;
      parameters.set(`${place} ${name}`, { name, place, required, ...readValue(parameter, place, schemas) });
    }
  }
  return [...parameters.values()];
}
