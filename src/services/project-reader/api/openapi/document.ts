/** From an OpenAPI document to its endpoints. Whatever does not follow the specification is read as far as it makes sense. */
import { isObject } from '../../../../base/core/index.ts';
import { nameEndpoints } from '../../../recording/index.ts';
import { asArray, asObject, asString, type Fields } from '../source/json.ts';
import { type ApiSource, type Endpoint, METHODS, type Parameter, type TokenHeader } from '../source/source.ts';
import type { Libraries } from './libraries.ts';
import { markCollectionFormats, readParameters } from './parameters.ts';
import { readBody } from './request-body.ts';
import { SchemaReader } from './schemas.ts';

export const MAX_DESCRIPTION_BYTES = 20_000_000;

const OTHER_METHODS = ['head', 'options', 'trace', 'query'];

export const isDescription = (document: unknown): document is Fields =>
  isObject(document) && (document.openapi ?? document.swagger) !== undefined && isObject(document.paths);

function readEndpoints(document: Fields, schemas: SchemaReader): Endpoint[] {
  return Object.entries(asObject(document.paths)).flatMap(([written, value]) => {
    const item = schemas.resolve(value);
    const path = `/${written.replace(/[?#].*/s, '').replace(/^\/+/, '')}`.replace(/\/:(\w+)/g, '/{$1}');
    for (const method of [...OTHER_METHODS.filter((name) => name in item), ...Object.keys(asObject(item.additionalOperations))]) {
      schemas.omissions.operation = `${method.toUpperCase()} ${path}`;
      schemas.omissions.add(`a method other than ${METHODS.join(', ')}`);
    }
    return METHODS.flatMap((method) => {
      if (!isObject(item[method.toLowerCase()])) return [];
      const operation = schemas.resolve(item[method.toLowerCase()]);
      const declared = [...asArray(item.parameters), ...asArray(operation.parameters)].map((parameter) => schemas.resolve(parameter));
      schemas.omissions.operation = `${method} ${path}`;
      if (method === 'GET' && operation.requestBody !== undefined) schemas.omissions.add('the body of a GET request');
      return {
        name: asString(operation.operationId),
        method,
        path,
        basePaths: [...readBasePaths(operation), ...readBasePaths(item)],
        summary: asString(operation.summary),
        parameters: readParameters(path, declared, schemas),
        body: method === 'GET' ? null : readBody(operation, declared, schemas),
      };
    });
  });
}

/** Only the path of a server's address is used: requests go to the simulated service. */
function readBasePaths({ servers }: Fields): string[] {
  return asArray(servers).map((server) => {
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
  if (isVersion2) markCollectionFormats(given);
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
  return { location, basePaths: [...new Set(basePaths)], tokenHeaders, endpoints, notes: [...notes, ...schemas.omissions.describe()] };
}
