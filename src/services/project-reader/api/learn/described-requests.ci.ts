/** What the generated code sends for a description. */
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, it, onTestFinished } from 'vitest';
import { describeApi } from '../openapi/document.ts';
import { loadLibraries } from '../openapi/libraries.ts';
import { prepareDefinition } from '../testing/generated-code.ts';
import { learnWorkflow } from './learn-workflow.ts';

const libraries = await loadLibraries();
const object = (properties: object) => ({ type: 'object', required: Object.keys(properties), properties });
const ref = (name: string) => ({ $ref: `#/components/schemas/${name}` });
const body = (type: string, schema: object, more = {}) => ({ requestBody: { content: { [type]: { schema, ...more } } } });
const json = (schema: object) => body('application/json', schema);
const parameter = (place: string, more: object) => ({ parameters: [{ name: 'p', in: place, required: true, ...more }] });
const LIST = { type: 'array', minItems: 2, items: { type: 'string', enum: ['a', 'b'] } };
const POINT = object({ x: { const: 1 } });
const FORM = 'application/x-www-form-urlencoded';
const schemas = {
  Vehicle: {
    ...object({ kind: { type: 'string' } }),
    discriminator: { propertyName: 'kind', mapping: { bus: 'Bus', van: ref('Van').$ref } },
  },
  Bus: { allOf: [ref('Vehicle'), POINT] },
  Van: { allOf: [ref('Vehicle')] },
  Point: POINT,
};

async function learn(operation: object, more = {}, statusOf = (_request: IncomingMessage) => 200) {
  const requests: string[] = [];
  const server = createServer(async (request, response) => {
    const { p, cookie, 'content-type': type } = request.headers;
    requests.push([request.url, p, cookie, type, await text(request)].filter(Boolean).join(' '));
    response.writeHead(statusOf(request), request.url === '/login' ? { 'set-cookie': 'p=session' } : {}).end();
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const service = { url, mail: [], accounts: [{ login: 'ann', password: 'secret' }], sleep: async () => {} };
  const paths = { '/r': { put: { operationId: 'save', ...structuredClone(operation) } }, ...Reflect.get(more, 'paths') };
  const source = describeApi({ openapi: '3.1.0', components: { schemas }, ...more, paths }, 'api.json', libraries);
  const { workflow } = await learnWorkflow(source, service);
  await (await prepareDefinition(workflow, service))('save');
  return { sent: requests.pop(), tried: requests, source, workflow };
}

it.each([
  ['/r?p%5Bx%5D=1', parameter('query', { style: 'deepObject', schema: POINT })],
  ['/r?p=a&p=b', parameter('query', { schema: LIST })],
  ['/r?p=a/b', parameter('query', { schema: { const: 'a/b' }, allowReserved: true })],
  ['/r?p=%7B%22x%22%3A1%7D', parameter('query', { content: { 'application/json': { schema: POINT } } })],
  ['/r a,b', parameter('header', { schema: LIST })],
  ['/r p=a,b', parameter('cookie', { schema: LIST, explode: false })],
  ['/own/r', { servers: [{ url: 'https://files.test/own' }] }],
  ['/r application/merge-patch+json {"x":1}', body('application/merge-patch+json', POINT)],
  ['/r application/json "a"', json(LIST.items)],
  ['/r text/plain a', body('text/plain', LIST.items)],
  ['/r text/csv name\nexample\n', body('text/csv', { type: 'string', format: 'binary' })],
  ['/r application/xml <x/>', body('application/xml', POINT, { example: '<x/>' })],
  [`/r ${FORM};charset=UTF-8 p=a&p=b&q%5Bx%5D=1`, body(FORM, object({ p: LIST, q: POINT }), { encoding: { q: { style: 'deepObject' } } })],
  [
    '/r application/json [14,0.3,"a"]',
    json({
      prefixItems: [
        { type: 'integer', multipleOf: 7, exclusiveMinimum: 7 },
        { type: 'number', multipleOf: 0.1, maximum: 0.35 },
        LIST.items,
      ],
    }),
  ],
  ['/r application/json {"kind":"bus","x":1}', json(ref('Vehicle'))],
  ['/r application/json {"kind":"van"}', json(ref('Van'))],
  ['/r application/json {"kind":"Point","x":1}', json({ oneOf: [ref('Point')], discriminator: { propertyName: 'kind' } })],
])('the trial and the generated code both send %j', async (expected, operation) => {
  expect(await learn(operation)).toMatchObject({ sent: expected, tried: expect.arrayContaining([expected]), source: { notes: [] } });
});

it.each([
  ['query', undefined, '/r?p=a,b'],
  ['query', 'tsv', '/r?p=a%09b'],
  ['query', 'multi', '/r?p=a&p=b'],
  ['header', 'pipes', '/r a|b'],
  ['formData', undefined, `/r ${FORM};charset=UTF-8 p=a%2Cb`],
])('Swagger 2: an array in %s follows the collectionFormat %s', async (place, collectionFormat, expected) => {
  const { sent } = await learn(parameter(place, { ...LIST, collectionFormat }), { openapi: undefined, consumes: [FORM] });
  expect(sent).toBe(expected);
});

it.each([
  ['a body of the media type application/xml', body('application/xml', POINT)],
  ['the style matrix of a query parameter', parameter('query', { style: 'matrix' })],
  ['a parameter with `in: querystring`', parameter('querystring', {})],
  ['the schema keyword `not`', json({ ...POINT, not: {} })],
])('the report names %s', async (what, operation) => {
  expect((await learn(operation)).source.notes).toEqual([expect.stringContaining(`Not supported: ${what}, in PUT /r.`)]);
});

it.each([400, 415])('plain JSON is sent if the service answers the described media type with %i', async (status) => {
  const { sent } = await learn(body('text/json', POINT), {}, ({ headers }) => (headers['content-type'] === 'text/json' ? status : 200));
  expect(sent).toBe('/r application/json {"x":1}');
});

const LOGIN = { paths: { '/login': { post: {} } } };

it("a cookie parameter does not hide the session's cookie", async () => {
  expect(await learn(parameter('cookie', {}), LOGIN)).toMatchObject({ sent: '/r p=session', workflow: { missingLogin: undefined } });
});

it.each([
  ['PUT /r got 401, and neither', {}, 404],
  ['No account could register or log in', LOGIN, 400],
  ['although an account had logged in', LOGIN, 200],
])('a workflow without a working login says: %s', async (reason, more, status) => {
  const { workflow } = await learn({}, more, ({ url }) => (url === '/r' ? 401 : status));
  expect(workflow.missingLogin).toContain(reason);
});
