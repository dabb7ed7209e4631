/** Services that send mail with nodemailer. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { afterAll, describe, expect, it } from 'vitest';
import { simulate } from '../../../../simulator/index.ts';
import type { CheckContext, OperationContext, PrepareContext } from '../../../definition/index.ts';
import type { Mail } from '../../../experiments/index.ts';
import { compareWithSerialRuns } from '../../search/comparison/compare.ts';
import { searchedProgram } from '../../search/searched-program.ts';
import { incident, runScript, serving, writeService } from '../../testing/scripts.ts';
import { createFolder, folder } from '../../testing.ts';
import { inTurn } from '../simulation.ts';

afterAll(createFolder());

const NODEMAILER = `
  const nodemailer = (await import('node:module')).createRequire(import.meta.url)(${JSON.stringify(createRequire(import.meta.url).resolve('nodemailer'))});
  const send = (options, to = 'ann@x.example') => nodemailer.createTransport(options).sendMail({
    from: 'shop@x.example', to, subject: 'Welcome', text: new Date().toISOString() + ' http://x/v?t=' + crypto.randomUUID(), html: '<p>Hi',
  });`;
const LOCAL = "{ host: 'localhost', port: 1025 }";
const sending = (handler: string, start = '') => ({ services: { api: { entry: writeService(NODEMAILER + start + serving(handler)) } } });

describe('the mail server', () => {
  it('takes the mail of each worker of a cluster', async () => {
    const entry = writeService(`import cluster from 'node:cluster'; ${NODEMAILER}
      if (cluster.isPrimary) { cluster.fork(); cluster.fork(); }
      else { ${serving(`await send(${LOCAL}, cluster.worker.id + '@x.example');`)} }`);
    let received: readonly Mail[] = [];
    const check = ({ mail }: CheckContext): void => {
      received = mail ?? [];
    };
    await runScript({ entry, nodes: 1, check }, { callsMs: [1000, 1100] });
    expect(received.flatMap(({ to }) => to).toSorted()).toEqual(['1@x.example', '2@x.example']);
  });

  it('accepts any host, login and kind of TLS on the usual ports, and on those in `hosts`', async () => {
    const auth = { user: 'u', pass: 'p' };
    const transports = [
      { service: 'gmail', auth },
      { host: 'in.relay.example', port: 587, requireTLS: true, auth, authMethod: 'LOGIN' },
      { host: '10.0.0.7', port: 25, ignoreTLS: true },
      { host: 'localhost', port: 1026 },
      { host: 'refusing', port: 26 },
    ];
    let received: readonly Mail[] = [];
    const { answers } = await runScript(
      {
        ...sending(`for (const [i, options] of ${JSON.stringify(transports)}.entries()) await send(options, i + '@x.example');`),
        hosts: { 'smtp://localhost:1026': true, 'smtp://refusing:26': () => new Response(null, { status: 503 }) },
        check({ mail }) {
          received = mail ?? [];
        },
      },
      {},
    );
    expect(received.flatMap(({ to }) => to)).toEqual(['0@x.example', '1@x.example', '2@x.example', '3@x.example']);
    expect(received[0]).toMatchObject({
      from: 'shop@x.example',
      subject: 'Welcome',
      html: '<p>Hi',
      links: [expect.stringMatching(/v\?t=/)],
    });
    expect(answers).toEqual(['EMESSAGE']);
  });

  it('has the mail although a fault hits its answer, and `next` says which mail is missing', async () => {
    const options = { moment: 'after', peer: 'mail', request: 'call' } as const;
    const { violation, lines } = await runScript(
      {
        ...sending(`await send(${LOCAL}).catch(() => send(${LOCAL}));`),
        async check({ mail }: CheckContext) {
          assert.ok(mail);
          assert.notEqual(await mail.next('Ann@x.example'), await mail.next('ann@x.example'));
          await mail.next('ann@x.example', { timeoutMs: 1000 });
        },
      },
      { faults: [incident('reset', 'api-1', 500, { options })] },
    );
    expect(lines.join()).toMatch(/a connection from api-1 to mail is reset.*after SEND mail/);
    expect(violation).toMatch(/^check: no further mail to ann@x\.example came within 1 s; mail went to ann@x\.example/);
  });

  it('is absent from runs that earlier releases saved, and changes no run without mail', async () => {
    const { answers } = await runScript(sending(`await send(${LOCAL});`), { settings: { acceptsMail: false } });
    expect(answers).toEqual(['ESOCKET']);
    const program = searchedProgram(
      { entry: writeService(serving()), operations: { get: ({ url }: OperationContext) => fetch(url) } },
      'test',
      folder,
    );
    const [now, earlier] = await inTurn(() => {
      const plan = program.plan?.(1, 1, ['kill']) ?? assert.fail();
      return [true, false].map((acceptsMail) => simulate(program.subject, { ...plan, settings: { ...plan.settings, acceptsMail } }).hash);
    });
    expect(now).toBe(earlier);
  });

  it('needs a port in `hosts`', () => {
    const definition = { ...sending(''), hosts: { 'smtp://user:secret@mail': true }, operations: { none() {} } };
    expect(() => searchedProgram(definition, 'test', folder)).toThrow(
      /^test: a mail server in `hosts` must have a host and a port, and no login/,
    );
  });
});

describe('the comparison', () => {
  const SQLITE = `
    const db = new (await import('node:sqlite')).DatabaseSync(process.env.DATA_DIR + '/shop.db');
    db.exec('CREATE TABLE IF NOT EXISTS greeted (path TEXT PRIMARY KEY)');
    const mark = (path) => db.prepare('INSERT OR IGNORE INTO greeted VALUES (?)').run(path).changes;`;
  const RACY = `if (!db.prepare('SELECT 1 FROM greeted WHERE path = ?').get(request.url)) await send(${LOCAL}); mark(request.url);`;
  async function findingsOf(handler: string, more: object = {}): Promise<readonly string[]> {
    const prepare = async ({ url, mail }: PrepareContext) => [await fetch(`${url}/first`), await mail.next('ann@x.example')];
    async function greet({ url, mail }: OperationContext): Promise<void> {
      await fetch(url, { method: 'POST' });
      // Each experiment begins with only the mail of `prepare`.
      assert.ok(mail && mail.length <= 5);
    }
    const program = searchedProgram({ ...sending(handler, SQLITE), prepare, operations: { greet }, ...more }, 'test', folder);
    const { findings, notTested } = await compareWithSerialRuns(program, { nodes: 1, faults: [], keepGoing: true });
    return [...findings.map(({ name, summary }) => `${name} ${summary}`), ...notTested];
  }

  it('finds a mail that a race sends twice, unless mail is ignored', async () => {
    expect(await findingsOf(RACY)).toEqual(['race:greet+greet:mail one after the other: 1 mail sent; overlapping: 2']);
    expect(await findingsOf(RACY, { ignore: ['mail'] })).toEqual([]);
  });

  it('ignores tokens, dates and message ids when it compares mails', async () => {
    expect(await findingsOf(`if (mark(request.url)) await send(${LOCAL});`)).toEqual([]);
  });
});
