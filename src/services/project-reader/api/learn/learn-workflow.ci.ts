import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { readDescription } from '../openapi/description-file.ts';
import { prepareDefinition, writeFiles } from '../testing/generated-code.ts';
import { removeLeftovers } from '../testing/leftovers.ts';
import { type ShopOptions, startShop } from '../testing/shop.ts';
import { renderWorkflow } from '../workflow/render-workflow.ts';
import { learnWorkflow } from './learn-workflow.ts';

afterEach(removeLeftovers);

const withBody = (example: object) => ({ requestBody: { content: { 'application/json': { example } } } });
const LOGIN = withBody({ email: 'a@example.com', password: 'string' });
const IMAGE = { type: 'object', properties: { image: { type: 'string', format: 'binary' } } };

/** It has the wrong base path, no security scheme and no answers, and its bodies are wrong or incomplete. */
const DESCRIPTION = {
  openapi: '3.0.0',
  servers: [{ url: 'https://shop.test/v7' }],
  paths: {
    '/orders/{id}/cancel': { post: {} },
    '/orders': { post: {} },
    '/products/{id}': { get: {}, patch: withBody({ name: 'Lamp' }), delete: {} },
    '/products/{id}/image': { post: { requestBody: { content: { 'multipart/form-data': { schema: IMAGE } } } } },
    '/products': { post: withBody({ name: 'Lamp', kind: 'lamp', price: '5', rank: 1, categoryId: 77 }) },
    '/cart': { post: withBody({ productId: 77 }) },
    '/categories': { post: withBody({ name: 'Light' }) },
    '/categories/{id}': { delete: {} },
    '/labels': { get: {}, post: withBody({ name: 'New' }) },
    '/labels/{labelId}': { delete: {} },
    '/users': { post: LOGIN },
    '/users/{id}/follow': { post: {} },
    '/me': { get: {} },
    '/devices/forget': { post: {} },
    '/auth/register': { post: LOGIN },
    '/auth/login': { post: LOGIN },
    '/auth/confirm': { post: withBody({ token: 'string' }) },
    '/auth/logout': { post: {} },
    '/reports': { post: {} },
    '/reset-db': { delete: {} },
  },
};

async function learnShop(options: ShopOptions = {}) {
  const source = await readDescription(join(writeFiles({ 'api.json': DESCRIPTION }), 'api.json'));
  const { workflow } = await learnWorkflow(source, await startShop(options));
  const failed = workflow.report.filter(({ succeeded }) => !succeeded).map(({ path }) => path);
  return { workflow, failed, prepare: async () => prepareDefinition(workflow, await startShop(options)) };
}

describe('learnWorkflow', () => {
  it('finds a login that the description lacks among the routes of the source', async () => {
    const { '/auth/login': _, ...paths } = DESCRIPTION.paths;
    const source = await readDescription(join(writeFiles({ 'api.json': { ...DESCRIPTION, paths } }), 'api.json'));
    const { workflow } = await learnWorkflow(source, { ...(await startShop()), accountRoutes: ['/signin', '/login'] });
    expect(workflow.notes).toEqual(['POST /auth/login is used, although the description lacks it.']);
    expect(workflow.report.find(({ path }) => path === '/categories')?.succeeded).toBe(true);
  });

  it.each(['bearer', 'cookie'] as const)('makes each working route succeed in the generated code, with a %s login', async (login) => {
    const { workflow, failed, prepare } = await learnShop({ login });
    expect(failed).toEqual(['/reports', '/reset-db']);
    const shared = await prepare();
    for (const { name, destroys } of workflow.operations) {
      const run = destroys ? await prepare() : shared;
      // In round 1, `createUser` has taken the address.
      expect([name, Math.floor((await run(name, name === 'register' ? 2 : 1)) / 100)]).toEqual([name, 2]);
    }
  });

  it('makes two creates of a round collide, and keeps the others working after deletes and logouts', async () => {
    const run = await (await learnShop()).prepare();
    expect([await run('createProduct', 1), await run('createProduct', 1), await run('createProduct', 2)]).toEqual([201, 409, 201]);
    for (const name of ['deleteProduct', 'deleteCategory', 'forget']) expect(await run(name, 2)).toBeLessThan(300);
    expect([await run('updateProduct', 1), await run('updateProduct', 2), await run('createProduct', 3)]).toEqual([404, 200, 201]);
  });

  it('lets the seeded administrator create the other accounts if nobody can register', async () => {
    const { failed, prepare } = await learnShop({ canRegister: false });
    expect(failed).toEqual(['/auth/register', '/auth/confirm', '/reports', '/reset-db']);
    const run = await prepare();
    expect([await run('logout'), await run('followUser'), await run('createCategory')]).toEqual([200, 204, 201]);
  });

  it('waits out a rate limit, also in the generated prepare, and mentions it', async () => {
    const { workflow, failed, prepare } = await learnShop({ loginLimit: 2 });
    expect(failed).toEqual(['/reports', '/reset-db']);
    expect(workflow.notes).toEqual([expect.stringContaining('429')]);
    expect(await (await prepare())('createCategory')).toBe(201);
  });

  it('leaves a failing route as a comment with its status and reason', async () => {
    const { fields } = renderWorkflow((await learnShop()).workflow);
    expect(fields).toContain('    // 500 the disk is full */ throw 1; //\n    // createReport: ');
  });
});
