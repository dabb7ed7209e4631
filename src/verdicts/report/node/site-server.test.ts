import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type LabServer, serveSite } from './site-server.ts';

describe('the server of the lab', () => {
  const site = new Map([
    ['index.html', Buffer.from('<p>lab')],
    ['assets/a.js', Buffer.from('1')],
  ]);
  let server: LabServer;
  beforeAll(async () => {
    server = await serveSite(site, 0);
  });
  afterAll(() => server.close());

  async function ask(path: string, method = 'GET', headers = {}): Promise<readonly unknown[]> {
    const [response] = (await once(request(server.url, { path, method, headers }).end(), 'response')) as [IncomingMessage];
    return [response.statusCode, response.headers['content-type'], await text(response)];
  }

  it('serves the files of the site on loopback', async () => {
    expect(server.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+\/$/);
    expect(await ask('/?a=1')).toEqual([200, 'text/html; charset=utf-8', '<p>lab']);
    expect(await ask('/assets/a.js', 'GET', { host: 'localhost:9' })).toEqual([200, 'text/javascript; charset=utf-8', '1']);
  });

  it.each(['/../package.json', '/assets/../../package.json', '/%2e%2e/package.json', '/assets', '//index.html', '/%'])(
    'has no file %s',
    async (path) => {
      expect(await ask(path)).toEqual([404, 'text/plain; charset=utf-8', 'The lab has no such file.\n']);
    },
  );

  it('refuses other methods, and requests under a name that is not loopback', async () => {
    expect((await ask('/', 'POST'))[0]).toBe(405);
    expect((await ask('/', 'GET', { host: 'localhost.example' }))[0]).toBe(403);
  });

  it('says that its port is in use', async () => {
    const port = Number(new URL(server.url).port);
    await expect(serveSite(site, port)).rejects.toMatchObject({
      code: 'LC_ENVIRONMENT',
      message: `port ${port} of 127.0.0.1 is in use: choose another with --port`,
    });
  });
});
