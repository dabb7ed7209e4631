/** From an OpenAPI document to its endpoints. Whatever does not follow the specification is read as far as it makes sense. */
import { isObject, parseJson } from '../../../core/index.ts';
import { nameEndpoints } from '../../../route-words/index.ts';
import { asArray, asObject, asString, type Fields } from '../source/json.ts';
import { withExample } from '../source/shapes.ts';
import { type ApiSource, type Encoding, type Endpoint, METHODS, type Parameter, type TokenHeader } from '../source/source.ts';
import type { Libraries } from './libraries.ts';
import { SchemaReader } from './schemas.ts';

export const MAX_DESCRIPTION_BYTES = 20_000_000;

const ENCODINGS: readonly (readonly [Encoding, RegExp])[] = [
  ['json', /json|\*\/\*/],
  ['multipart', /multipart/],
  ['form', /urlencoded/],
];

export const isDescription = (document: unknown): document is Fields =>
  isObject(document) && (document.openapi ?? document.swagger) !== undefined && isObject(document.paths);

function readExample(holder: Fields, schemas: SchemaReader): unknown {
  return holder.example ?? schemas.resolve(Object.values(asObject(holder.examples))[0]).value;
}

function readBody(operation: Fields, parameters: readonly Fields[], schemas: SchemaReader): Endpoint['body'] {
  const content = Object.entries(asObject(schemas.resolve(operation.requestBody).content));
  const bodies = ENCODINGS.flatMap(([encoding, pattern]) => {
    const media = content.find(([type]) => pattern.test(type));
    if (media === undefined) return [];
    const example = readExample(asObject(media[1]), schemas);
    const shape = withExample(schemas.read(asObject(media[1]).schema), typeof example === 'string' ? parseJson(example) : example);
    return { encoding, shape };
  });
  const hasFile = ({ shape }: (typeof bodies)[number]) =>
    shape.properties?.some((field) => (field.shape.items ?? field.shape).type === 'file');
  const body = bodies.find((candidate) => candidate.encoding === 'multipart' && hasFile(candidate)) ?? bodies[0];
  if (body !== undefined) return hasFile(body) ? { ...body, encoding: 'multipart' } : body;
  // Many documents of version 3 still describe the body as version 2 did.
  const legacy = parameters.find((parameter) => parameter.in === 'body');
  return legacy === undefined ? null : { encoding: 'json', shape: schemas.read(legacy.schema) };
}

function readParameters(path: string, declared: readonly Fields[], schemas: SchemaReader): Parameter[] {
  const parameters = new Map<string, Parameter>();
  const inPath = [...path.matchAll(/\{([^{}]+)\}/g)].map(([, name]) => name as string);
  for (const name of inPath) parameters.set(`path ${name}`, { name, place: 'path', required: true, shape: { type: 'unknown' } });
  for (const parameter of declared) {
    const name = asString(parameter.name);
    const place = inPath.includes(name) ? 'path' : parameter.in;
    if (name === '' || (place !== 'query' && place !== 'header' && !inPath.includes(name))) continue;
    if (place === 'header' && (/^(authorization|content-type|accept|cookie)$/i.test(name) || !/^[\w-]+$/.test(name))) continue;
    const shape = withExample(schemas.read(parameter.schema ?? parameter), readExample(parameter, schemas));
    const required = place === 'path' || parameter.required === true;
    parameters.set(`${place} ${name}`, { name, place: place as Parameter['place'], required, shape });
  }
  return [...parameters.values()];
}

function readEndpoints(document: Fields, schemas: SchemaReader): Endpoint[] {
  return Object.entries(asObject(document.paths)).flatMap(([written, value]) => {
    const item = schemas.resolve(value);
    const path = `/${written.replace(/[?#].*/s, '').replace(/^\/+/, '')}`.replace(/\/:(\w+)/g, '/{$1}');
    return METHODS.flatMap((method) => {
      if (!isObject(item[method.toLowerCase()])) return [];
      const operation = schemas.resolve(item[method.toLowerCase()]);
      const declared = [...asArray(item.parameters), ...asArray(operation.parameters)].map((parameter) => schemas.resolve(parameter));
      return {
        name: asString(operation.operationId),
        method,
        path,
        summary: asString(operation.summary),
        parameters: readParameters(path, declared, schemas),
        body: method === 'GET' ? null : readBody(operation, declared, schemas),
      };
    });
  });
}

/** Only the path of a server's address is used: requests go to the simulated service. */
function readBasePaths(document: Fields): string[] {
  return asArray(document.servers).map((server) => {
    const { url, variables } = asObject(server);
    const filled = asString(url).replace(/\$?\{+([^{}]*)\}+/g, (_, name) => String(asObject(asObject(variables)[name]).default ?? ''));
    return filled.replace(/^([a-z]*:?\/\/)?[^/]*/i, '').replace(/\/+$/, '');
  });
}

function readTokenHeaders(document: Fields, schemas: SchemaReader): TokenHeader[] {
  return Object.values(asObject(asObject(document.components).securitySchemes)).flatMap((value) => {
    const scheme = schemas.resolve(value);
    const name = asString(scheme.name).toLowerCase();
    return scheme.type === 'apiKey' && scheme.in === 'header' && /^[\w-]+$/.test(name) ? { name, prefix: '' } : [];
  });
}

/** Some descriptions declare the header of the login on each route, and have no security scheme. */
const carriesLogin = ({ name, place }: Parameter): boolean =>
  place === 'header' && /^(x-)?((access|auth|user|session|api)[-_]?)?(token|jwt|auth)$/i.test(name);

export function describeApi(given: Fields, location: string, libraries: Libraries): ApiSource {
  const isVersion2 = given.openapi === undefined;
  const document = isVersion2 ? libraries.upgradeFromVersion2({ ...given, swagger: '2.0' }) : given;
  const schemas = new SchemaReader(document, libraries);
  const described = nameEndpoints(readEndpoints(document, schemas));
  const endpoints = described.map((endpoint) => ({ ...endpoint, parameters: endpoint.parameters.filter((one) => !carriesLogin(one)) }));
  const inParameters = new Set(
    described.flatMap(({ parameters }) => parameters.filter(carriesLogin).map(({ name }) => name.toLowerCase())),
  );
  const tokenHeaders = [...readTokenHeaders(document, schemas), ...[...inParameters].map((name) => ({ name, prefix: '' }))];
  const basePaths = [...readBasePaths(document), ...(typeof given.basePath === 'string' ? [given.basePath.replace(/\/+$/, '')] : [])];
  const unresolved = [...schemas.unresolved];
  const examples = unresolved.slice(0, 3).map((reference) => JSON.stringify(reference));
  const notes = unresolved.length === 0 ? [] : [`References that lead nowhere or to the network were left out: ${examples.join(', ')}.`];
  return { location, basePaths: [...new Set(basePaths)], tokenHeaders, endpoints, notes };
}
