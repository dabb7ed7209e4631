import { truncateSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterEach, describe, expect, it, onTestFinished } from 'vitest';
import { findSeededAccounts } from '../source/seeded-accounts.ts';
import { writeFiles } from '../testing/generated-code.ts';
import { removeLeftovers } from '../testing/leftovers.ts';
import { findDescriptionFile, readDescription } from './description-file.ts';
import { findDescriptionHints, findServedDescription } from './served-description.ts';

afterEach(removeLeftovers);

const withSchema = (schema: object, more: object = {}) => ({
  openapi: '3.1.0',
  paths: { '/pets': { post: { requestBody: { content: { 'application/json': { schema } } } } } },
  ...more,
});
const read = (files: { readonly [name: string]: unknown }) => readDescription(join(writeFiles(files), Object.keys(files)[0] as string));

/** Returns the address, and the requests that have come. */
async function serve(routes: { readonly [route: string]: string }) {
  const requests: string[] = [];
  const server = createServer(({ url = '' }, response) => {
    requests.push(url);
    response.writeHead(url in routes ? 200 : 404).end(routes[url]);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => void server.close().closeAllConnections());
  return { url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`, requests };
}

describe('readDescription', () => {
  it('reads version 2 in YAML, with its base path, body and API key', async () => {
    const source = await read({
      'api.yaml': `swagger: 2.0
basePath: /v2
securityDefinitions: { key: { type: apiKey, in: header, name: X-Key } }
paths:
  /pets/:id:
    put: { parameters: [{ in: body, name: pet, schema: { $ref: '#/definitions/Pet' } }] }
definitions: { Pet: { required: [tag], properties: { tag: { type: string, pattern: '^[A-Z]{3}$' } } } }`,
    });
    expect(source).toMatchObject({
      basePaths: ['/v2'],
      tokenHeaders: [{ name: 'x-key' }],
      endpoints: [{ name: 'updatePet', path: '/pets/{id}' }],
    });
    expect(source.endpoints[0]?.body?.shape.properties).toMatchObject([
      { required: true, shape: { patternSample: expect.stringMatching(/^[A-Z]{3}$/) } },
    ]);
  });

  it('follows references to other files and cycles, and none to the network', async () => {
    const { url, requests } = await serve({ '/remote.json': '{}' });
    const pet = { properties: { parent: { $ref: '#/Pet' }, remote: { $ref: `${url}/remote.json` }, lost: { $ref: '#/Lost' } } };
    const source = await read({ 'api.json': withSchema({ $ref: './my parts/pet.json#/Pet' }), 'my parts/pet.json': { Pet: pet } });
    expect(source.endpoints[0]?.body?.shape.properties?.map(({ name }) => name)).toEqual(['parent', 'remote', 'lost']);
    expect(source.notes).toEqual([expect.stringContaining('/remote.json')]);
    expect(requests).toEqual([]);
  });

  it('keeps what each part of `allOf` says about the same property', async () => {
    const base = { properties: { id: { readOnly: true }, age: { type: 'integer', minimum: 1 } } };
    const source = await read({ 'api.json': withSchema({ allOf: [base, { properties: { id: { example: 1 }, age: { maximum: 9 } } }] }) });
    expect(source.endpoints[0]?.body?.shape.properties).toMatchObject([{ name: 'age', shape: { type: 'integer', min: 1, max: 9 } }]);
  });

  it('stays small if every schema refers to every other', async () => {
    const names = Array.from({ length: 40 }, (_, index) => `s${index}`);
    const properties = Object.fromEntries(names.map((name) => [name, { $ref: `#/all/${name}` }]));
    const source = await read({
      'api.json': withSchema({ properties }, { all: Object.fromEntries(names.map((name) => [name, { properties }])) }),
    });
    expect(JSON.stringify(source).length).toBeLessThan(300_000);
  });

  it.each([
    [{ 'api.yaml': 'openapi: [3\npaths: {' }, 'is neither JSON nor YAML'],
    [{ 'api.json': { name: 'x' } }, 'is no OpenAPI description'],
    [{ 'api.json': { openapi: '3.0.0', paths: {} } }, 'describes no operation'],
    [{ 'api.json': withSchema({ $ref: './lost.json' }) }, 'lost.json does not exist'],
    [{ 'api.json': withSchema({ $ref: './.env' }), '.env': 'KEY=1' }, 'neither a JSON nor a YAML file'],
  ])('refuses %j in one sentence', async (files, message) => {
    await expect(read(files)).rejects.toMatchObject({ code: 'LC_FILE', message: expect.stringMatching(new RegExp(`^.*${message}.*$`)) });
  });

  it('refuses an oversized file', async () => {
    const path = join(writeFiles({ 'api.json': '' }), 'api.json');
    truncateSync(path, 21_000_000);
    await expect(readDescription(path)).rejects.toThrow('has 21 MB, and the limit is 20 MB');
  });

  it('reads any document to endpoints with distinct names, or refuses it with LC_FILE', async () => {
    const path = join(writeFiles({}), 'api.json');
    const keys =
      'schema content application/json parameters requestBody properties items allOf oneOf $ref example enum name in type pattern'.split(
        ' ',
      );
    const { tree } = fc.letrec((tie) => ({
      tree: fc.oneof(
        { maxDepth: 5 },
        fc.constantFrom(null, 1, true, '', '(', '#', '#/paths', 'body', 'path', 'array', 'object'),
        fc.array(tie('tree'), { maxLength: 2 }),
        fc.dictionary(fc.constantFrom(...keys), tie('tree'), { minKeys: 2, maxKeys: 4 }),
      ),
    }));
    const paths = fc.dictionary(fc.string(), fc.record({ post: tree, get: tree }), { maxKeys: 3 });
    const property = fc.asyncProperty(fc.constantFrom('swagger', 'openapi'), paths, async (version, given) => {
      writeFileSync(path, JSON.stringify({ [version]: '2.0', paths: given }));
      const source = await readDescription(path).catch((error) => void expect(error).toMatchObject({ code: 'LC_FILE' }));
      const names = source?.endpoints.map(({ name }) => name) ?? [];
      expect([...new Set(names.filter((name) => /^[a-z]\w*$/.test(name)))]).toEqual(names);
    });
    await fc.assert(property, { seed: 1, numRuns: 150 });
  });
});

it('findDescriptionFile passes over fragments and dependencies', () => {
  const whole = withSchema({});
  const folder = writeFiles({ 'swagger.yml': 'components: {}', 'node_modules/a/openapi.json': whole, 'src/docs/spec.json': whole });
  expect(findDescriptionFile([folder])).toBe(join(folder, 'src/docs/spec.json'));
});

describe('findServedDescription', () => {
  const json = JSON.stringify(withSchema({ description: 'a } in a text' }));

  it.each([
    ['/api/docs-json', { '/api/docs-json': json }],
    [
      '/manual/swagger-ui-init.js',
      { '/manual': '<div id="swagger-ui">', '/manual/swagger-ui-init.js': `exit(); options = { "swaggerDoc": ${json} };` },
    ],
    [
      '/spec/v1.yaml',
      { '/reference': '<script id="scalar" data-url="/spec/v1.yaml">', '/spec/v1.yaml': 'openapi: 3.0.0\npaths: { /pets: { post: {} } }' },
    ],
  ])('finds %s', async (location, routes) => {
    const hints = await findDescriptionHints([writeFiles({ 'app.js': "app.use('/manual', swaggerUi.serve)" })]);
    expect(await findServedDescription(await serve(routes), hints)).toMatchObject({ location, endpoints: [{ path: '/pets' }] });
  });
});

it('findSeededAccounts reads seeds and example env files, and no real one', () => {
  const folder = writeFiles({
    'src/seeds/users.ts':
      "create({ email: 'ann@a.test', password: 'first' });\n\ncreate({ email: 'admin@a.test', password: hash('second') });",
    'env.example': 'OWNER_EMAIL=me@a.test\nOWNER_PASSWORD=third',
    '.env.example': 'SEED_EMAIL=you@a.test\nSEED_PASSWORD=fourth',
    '.env': 'ADMIN_EMAIL=admin@real.test\nADMIN_PASSWORD=real',
  });
  expect(findSeededAccounts([folder]).map(({ login, password }) => `${login} ${password}`)).toEqual([
    'admin@a.test second',
    'you@a.test fourth',
    'me@a.test third',
    'ann@a.test first',
  ]);
});
