/** SCRAM against a scripted server, which computes its signature as RFC 5802, section 3, says. */
import { createHmac, pbkdf2Sync } from 'node:crypto';
import { expect, it, onTestFinished } from 'vitest';
import { always } from '../patience.ts';
import { type Piece, ScriptedServer } from '../testing-servers.ts';
import { Postgres } from './protocol.ts';

function authentication(kind: number, text = ''): Buffer {
  const head = Buffer.from('R\0\0\0\0\0\0\0\0');
  head.writeInt32BE(8 + text.length, 1);
  head.writeInt32BE(kind, 5);
  return Buffer.concat([head, Buffer.from(text)]);
}

const admitted = Buffer.concat([authentication(0), Buffer.from('Z\0\0\0\x05I')]);
const offer = authentication(10, 'SCRAM-SHA-256\0\0');
const hmac = (key: Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();

/** A server that knows `password`. `last` makes its answer to the client's proof from its own. */
function scram(password: string, last = (own: string): Buffer => Buffer.concat([authentication(12, own), admitted])): Piece[] {
  let exchange = '';
  const challenge = (asked: Buffer): Buffer => {
    const clientFirst = asked.toString('latin1').split('n,,')[1] ?? '';
    const serverFirst = `${clientFirst.slice('n=,'.length)}server,s=${btoa('salt')},i=1`;
    exchange = `${clientFirst},${serverFirst}`;
    return authentication(11, serverFirst);
  };
  const sign = (asked: Buffer): Buffer => {
    const serverKey = hmac(pbkdf2Sync(password, 'salt', 1, 32, 'sha256'), 'Server Key');
    return last(`v=${hmac(serverKey, `${exchange},${asked.toString('latin1', 5).split(',p=')[0]}`).toString('base64')}`);
  };
  return [offer, challenge, sign];
}

async function logIn(script: Piece[]): Promise<void> {
  const server = new ScriptedServer();
  onTestFinished(() => server.close());
  server.script = script;
  (await Postgres.connect(await server.listen(), always(30_000), { user: 'kim', password: 'right', database: 'shop' })).close();
}

it('the client accepts a server that proves that it knows the password', async () => {
  await expect(logIn(scram('right'))).resolves.toBeUndefined();
});

it.each<[string, Piece[]]>([
  ['signs with another password', scram('wrong')],
  ['sends an empty signature', scram('right', () => Buffer.concat([authentication(12, 'v='), admitted]))],
  ['admits it without a signature', scram('right', () => admitted)],
  ['admits it before the challenge', [offer, admitted]],
  ['signs before the challenge', [offer, Buffer.concat([authentication(12), admitted])]],
  ['asks for the plain password after SCRAM has begun', [offer, authentication(3), admitted]],
])('the client refuses a server that %s', async (_what, script) => {
  await expect(logIn(script)).rejects.toMatchObject({ code: 'SERVER_UNPROVEN' });
});
