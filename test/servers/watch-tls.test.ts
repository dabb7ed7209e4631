/** What `lightcone watch` says about certificates. Real servers are in watch-tls.campaign.ts. */
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { type AddressInfo, createServer as createPlainServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createServer } from 'node:tls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { run } from '../../src/cli/index.ts';
import { recordingIo } from '../../src/cli/testing.ts';
import { hasOpenssl, makeCertificates } from '../support/own-certificates.ts';

describe.skipIf(!hasOpenssl)('encrypted connections of watch (needs openssl)', () => {
  const folder = mkdtempSync(join(tmpdir(), 'lightcone-tls-'));
  const text = (file: string): string => readFileSync(join(folder, file), 'utf8');
  const servers: Server[] = [];
  beforeAll(() => makeCertificates(folder));
  afterAll(() => {
    for (const server of servers) server.close();
    rmSync(folder, { recursive: true });
  });

  /** Answers the first bytes of each connection. Null: without encryption. */
  async function serving(certificate: string | null, answer: string): Promise<{ readonly at: string; readonly heard: string[] }> {
    const heard: string[] = [];
    const server: Server =
      certificate === null ? createPlainServer() : createServer({ cert: text(`${certificate}.pem`), key: text(`${certificate}.key`) });
    server.on(certificate === null ? 'connection' : 'secureConnection', (socket: NodeJS.ReadWriteStream) => {
      socket
        .on('error', () => {})
        .once('data', (bytes) => {
          heard.push(String(bytes));
          socket.end(answer);
        });
    });
    servers.push(server);
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return { at: `127.0.0.1:${(server.address() as AddressInfo).port}`, heard };
  }

  async function watched(address: string, more: object, environment = {}): Promise<string> {
    const file = join(folder, 'watch.json');
    writeFileSync(file, JSON.stringify({ watch: 1, timeoutMs: 20_000, clusters: { c: { servers: [address], ...more } } }));
    const io = recordingIo({ RIGHT: 'hidden', WRONG: 'hidden too', ...environment });
    const said = `${await run(['watch', '--once', '--config', file], io)} ${io.outText().trim().split('\n').at(-1)}${io.errText()}`;
    expect(said).not.toMatch(/hidden|BEGIN/);
    return said;
  }

  const caFile = 'ca.pem';
  describe.each([
    ['zookeeper', 'Mode: leader\nNode count: 1\n', {}],
    ['json', 'HTTP/1.0 200 OK\r\n\r\n{"leads":true}', { answer: { path: '/', role: 'leads', leads: [true] } }],
  ])('%s', (scheme, answer, more) => {
    it.each([
      ['server', { caFile }],
      ['misnamed', { caFile, serverName: 'db.test' }],
      ['misnamed', { caFile, verify: 'ca' }],
      ['stranger', { verify: 'none' }],
      ['server', { caFile, certificateFile: 'client.pem', keyFile: 'locked.key', keyPasswordVariable: 'RIGHT' }],
    ])('the certificate %s is accepted with %j', async (certificate, tls) => {
      const { at } = await serving(certificate, answer);
      expect(await watched(`${scheme}://${at}`, { ...more, tls })).toMatch(/^0 One truth/);
    });

    it.each([
      ['server', {}, 'that no trusted authority signed'],
      ['stranger', { caFile, verify: 'ca' }, 'that no trusted authority signed'],
      ['misnamed', { caFile }, 'for another name'],
    ])('a server with the certificate %s is sent nothing with %j', async (certificate, tls, why) => {
      const { at, heard } = await serving(certificate, answer);
      expect(await watched(`${scheme}://${at}`, { ...more, tls })).toContain(`3 Not known: ${at} has a certificate ${why}`);
      expect(heard).toEqual([]);
    });

    it('an expired certificate and a port without encryption are told apart', async () => {
      const [expired, plain] = [await serving('expired', answer), await serving(null, answer)];
      const cluster = { ...more, tls: { caFile } };
      await expect.poll(() => watched(`${scheme}://${expired.at}`, cluster)).toContain('has expired');
      expect(await watched(`${scheme}://${plain.at}`, cluster)).toContain('offers no encryption at this port');
    });
  });

  it.each(['https', 'rediss'])('%s:// verifies certificates without any setting', async (scheme) => {
    expect(await watched(`${scheme}://${(await serving('server', '')).at}`, {})).toContain('no trusted authority');
  });

  it('PostgreSQL: mandatory encryption never falls back, whatever the environment says', async () => {
    const { at, heard } = await serving(null, 'N');
    expect(await watched(`postgres://${at}?sslmode=require`, {}, { PGSSLMODE: 'disable' })).toContain('offers no encryption');
    expect(await watched(`postgres://${at}`, { tls: {} }, { PGSSLMODE: 'prefer' })).toContain('offers no encryption');
    expect(await watched(`postgres://${at}`, {}, { PGSSLMODE: 'require' })).toContain('offers no encryption');
    expect(heard).toHaveLength(3);
  });

  it.each([
    ['', { caFile: 'absent.pem' }, 'absent.pem cannot be used: there is no such file'],
    ['', { caFile: 'ca.key' }, '`clusters.c.tls`: ca.key holds no certificate in PEM format'],
    ['', { certificateFile: 'client.pem' }, 'name both files'],
    ['', { certificateFile: 'client.pem', keyFile: 'client.pem' }, 'client.pem holds no private key'],
    ['', { certificateFile: 'client.pem', keyFile: 'server.key' }, 'does not belong to the certificate'],
    ['', { certificateFile: 'client.pem', keyFile: 'locked.key' }, 'needs its password'],
    ['', { certificateFile: 'client.pem', keyFile: 'locked.key', keyPasswordVariable: 'WRONG' }, 'needs its password'],
    ['', { keyFile: '-----BEGIN PRIVATE KEY-----' }, '`clusters.c.tls.keyFile` holds a private key'],
    ['?sslmode=verify-ca', undefined, 'needs a CA file'],
    ['?sslmode=require&sslrootcert=system', undefined, 'needs a CA file'],
    ['?sslmode=prefer', {}, 'the cluster is to use TLS'],
    ['?sslmode=require', { verify: 'full' }, 'contradicts `verify: full`'],
  ])('%s %j is refused in one sentence, and no server is asked', async (parameters, tls, sentence) => {
    const { at, heard } = await serving(null, 'N');
    const said = await watched(`postgres://${at}${parameters}`, { tls });
    expect([said, said, heard]).toEqual([expect.stringMatching(/^2 LC_.*\n$/), expect.stringContaining(sentence), []]);
  });
});
