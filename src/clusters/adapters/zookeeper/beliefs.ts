/** The beliefs of a ZooKeeper server (`srvr`): its mode and its last transaction, whose upper half is the epoch. */

import { failureCode, quietly } from '../completion.ts';
import type { ObservedBelief } from '../system.ts';
import type { Destination } from '../tls.ts';
import { Wire } from '../wire.ts';

const SERVED = /^Mode: ([\w-]+)/m;
const ZXID = /^Zxid: 0x([0-9a-f]+)/m;
const END = /^Node count: \d+\r?\n|not currently serving requests/m;

function zxidIn(text: string): number | null {
  const zxid = ZXID.exec(text)?.[1];
  return zxid === undefined ? null : Number(BigInt(`0x${zxid}`));
}

async function said(address: Destination, timeoutMs: number, connected?: (peer: string) => void): Promise<string> {
  const wire = await Wire.connect(address, timeoutMs);
  connected?.(wire.peer);
  try {
    return await wire.ask(
      'srvr',
      (bytes) => {
        const text = bytes.toString('latin1');
        return END.test(text) ? { value: text, used: bytes.length } : null;
      },
      timeoutMs,
    );
  } finally {
    wire.close();
  }
}

/** Returns the status of a server (`srvr`), or the code of the error. `mode` is null while it serves no clients; `peer` is its IP address and port. */
export async function askZooKeeper(
  address: Destination,
  timeoutMs: number,
): Promise<{ readonly mode: string | null; readonly zxid: number; readonly peer?: string } | string> {
  try {
    let peer = '';
    const text = await said(address, timeoutMs, (found) => {
      peer = found;
    });
    return { mode: SERVED.exec(text)?.[1] ?? null, zxid: zxidIn(text) ?? 0, peer };
  } catch (error) {
    return failureCode(error);
  }
}

/** `leader` or `follower`; null if the server does not serve. Throws Broken. */
export async function modeOf(address: Destination, timeoutMs: number): Promise<string | null> {
  return SERVED.exec(await said(address, timeoutMs))?.[1] ?? null;
}

export async function beliefsOf(node: string, address: Destination, timeoutMs: number): Promise<readonly ObservedBelief[]> {
  const text = await quietly(said(address, timeoutMs));
  if (text === null) return [];
  const mode = SERVED.exec(text)?.[1];
  const position = zxidIn(text);
  // Looking for a leader: it says nothing else.
  if (mode === undefined || position === null) return [{ kind: 'role', value: 'candidate' }];
  const epoch = Math.floor(position / 2 ** 32);
  const leads = mode === 'leader' || mode === 'standalone';
  return [
    { kind: 'epoch', value: epoch },
    { kind: 'role', value: leads ? 'leader' : mode, epoch },
    ...(leads ? [{ kind: 'leader', value: node, epoch } as const] : []),
    { kind: 'position', value: position },
  ];
}
