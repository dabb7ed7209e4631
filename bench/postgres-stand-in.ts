/** A server that logs in and answers the watcher as PostgreSQL does. Two cores cannot do the work of 200 real ones. */
import { createHmac, pbkdf2Sync } from 'node:crypto';
import { createServer, type Server } from 'node:net';
import type { PostgresColumns } from '../src/production/watch/testing.ts';

function message(type: string, ...parts: readonly (string | number)[]): Buffer {
  const int = (value: number): Buffer => Buffer.from(value.toString(16).padStart(8, '0'), 'hex');
  const body = Buffer.concat(parts.map((part) => (typeof part === 'number' ? int(part) : Buffer.from(part))));
  return Buffer.concat([Buffer.from(type), int(4 + body.length), body]);
}

export const PASSWORD = 'example';
const SALT = Buffer.from('salt');
const ITERATIONS = 4096;
const hmac = (key: Buffer, text: string): Buffer => createHmac('sha256', key).update(text).digest();
const SERVER_KEY = hmac(pbkdf2Sync(PASSWORD, SALT, ITERATIONS, 32, 'sha256'), 'Server Key');

const READY = message('Z', 'I');
const PARAMETERS = Array.from({ length: 14 }, (_, i) => message('S', `parameter_${i}\0value\0`));

/** `primaryPort`: null for the primary, which has `standbys`. `id` tells the servers of a cluster apart. */
function statusOf(id: number, primaryPort: number | null, standbys: number): PostgresColumns {
  const sender = { name: 'walreceiver', client: '127.0.0.1', state: 'streaming', sync: 'async', slot: null, isLogical: false };
  const receiver = { status: 'streaming', host: '127.0.0.1', port: primaryPort, slot: null, name: 'walreceiver', idleMs: 20 };
  return {
    ...{ cluster: '7588123456789012345', started: `1798258123.12345${id}`, user: 'watcher', host: '127.0.0.1', port: 5432 },
    ...{ isStandby: primaryPort !== null, seesStatistics: true, written: 50_331_976, replayed: 50_331_976, committed: 735 },
    ...{ restoresOnly: false, isPaused: false, delayMs: 0, logicalSlots: [], subscriptions: [] },
    ...{ synchronousNames: '', commitsHang: false, oldestXidAge: 19, readOnly: 'off', synchronousCommit: 'on' },
    ...{ writtenTimeline: 1, receivedTimeline: 1, controlTimeline: 1, areDatabasesReadOnly: false, archiver: null, isFull: false },
    ...{ readsFiles: false, listsWal: true, readsConfiguration: false },
    flushed: null,
    awaitsWal: null,
    receiver: primaryPort === null ? null : receiver,
    source: primaryPort === null ? null : `127.0.0.1:${primaryPort}`,
    senders: primaryPort === null ? new Array(standbys).fill(sender) : [],
  };
}

/** It takes each piece that arrives for one message, and every proof of SCRAM for right. */
export function postgresStandIn(id: number, primaryPort: number | null, standbys: number): Server {
  const json = JSON.stringify(statusOf(id, primaryPort, standbys));
  const row = Buffer.concat([message('T', '\0\0'), message('D', '\0\x01', json.length, json), message('C', 'SELECT 1\0'), READY]);
  return createServer((socket) => {
    let step = 0;
    /** The messages of the login that the server signs (RFC 5802, section 3). */
    const exchange: string[] = [];
    socket.on('error', () => undefined);
    socket.on('data', (piece) => {
      const text = piece.toString('latin1');
      step++;
      if (step === 1) socket.write(message('R', 10, 'SCRAM-SHA-256\0\0'));
      else if (step === 2) {
        const challenge = `r=${text.split(',r=')[1]}server,s=${SALT.toString('base64')},i=${ITERATIONS}`;
        exchange.push(text.slice(text.indexOf('n,,') + 'n,,'.length), challenge);
        socket.write(message('R', 11, challenge));
      } else if (step === 3) {
        exchange.push(text.slice(text.indexOf('c='), text.indexOf(',p=')));
        const signature = hmac(SERVER_KEY, exchange.join(',')).toString('base64');
        socket.write(Buffer.concat([message('R', 12, `v=${signature}`), message('R', 0), ...PARAMETERS, READY]));
      } else if (text.startsWith('Q')) socket.write(row);
    });
  });
}
