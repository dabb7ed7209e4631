/**
 * The connections that nothing in the fence has taken. The kernel answers each with a reset whose sequence number is 0 (RFC 9293, 3.10.7.1),
 * and a rule of nftables notes its port. Without nftables, only the ports that a service prints are known.
 */
import { execFileSync } from 'node:child_process';
import { attempt } from '../../../base/node/attempt.ts';

export interface Refusal {
  readonly port: number;
  /** False: it was meant for another host. */
  readonly isLocal: boolean;
}

const RULES = `table inet refusals {
  set near { type inet_service; flags dynamic; size 64; }
  set far { type inet_service; flags dynamic; size 64; }
  chain resets {
    type filter hook output priority 0;
    tcp flags & rst == rst tcp sequence 0 ip saddr != 127.0.0.0/8 add @far { tcp sport } accept
    tcp flags & rst == rst tcp sequence 0 add @near { tcp sport }
  }
}`;

/** Call it only within the fence. */
export const noteRefusals = (nft: string): void => void attempt(() => execFileSync(nft, [RULES], { stdio: 'ignore' }));

export function listRefusals(nft: string): readonly Refusal[] {
  const table = attempt(() => execFileSync(nft, ['-n', 'list table inet refusals'], { encoding: 'utf8', stdio: 'pipe' })) ?? '';
  return [...table.matchAll(/set (near|far) \{[^{}]*\{([^}]*)/g)].flatMap(([, set, ports = '']) =>
    ports.split(',').map((port) => ({ port: Number(port), isLocal: set === 'near' })),
  );
}
