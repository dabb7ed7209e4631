/** What membership by gossip costs each member, and how soon a death is known, counted in the simulator. */

import { protocols } from '../../src/api/built-in-protocols/index.ts';
import type { Member } from '../../src/protocols/gossip/index.ts';
import { type Observer, type Subject, simulate } from '../../src/simulator/index.ts';
import { planOf } from './measure.ts';

const DEATH_MS = 60_000;
const END_MS = 120_000;
/** The group is quiet from here to the death. */
const QUIET_MS = 30_000;
/** A ping each second, as `lightcone gossip join` has. */
const settings = { timeoutMs: 4000 };

export interface MembershipCost {
  readonly members: number;
  /** Messages that each member sends in a second, while nobody comes or goes. */
  readonly messages: number;
  /** From the death until the first member, and all, say so. */
  readonly firstMs: number;
  readonly allMs: number;
}

class Deaths implements Observer {
  sentQuietly = 0;
  readonly knownMs: number[] = [];
  readonly #dead: number;
  #now: () => number = () => 0;

  constructor(dead: number) {
    this.#dead = dead;
  }

  begin(world: { readonly now: number }): void {
    this.#now = () => world.now / 1000;
  }

  sent(): void {
    if (this.#now() >= QUIET_MS && this.#now() < DEATH_MS) this.sentQuietly++;
  }

  indicated(_node: number, indication: unknown): void {
    const { member } = indication as { readonly member: Member };
    if (member.id === this.#dead && member.status === 'dead') this.knownMs.push(this.#now() - DEATH_MS);
  }

  dropped(): void {}
  delivered(): void {}
  believed(): void {}
  fault(): void {}
  note(): void {}
}

export function membershipCost(members: number): MembershipCost {
  const subject = protocols.find(({ name }) => name === 'swim')?.subject() as Subject;
  const deaths = new Deaths(members);
  const faults = [{ fault: 'kill' as const, node: `n${members}`, atMs: DEATH_MS }];
  const plan = { ...planOf({ subject, settings, nodes: members, faults }, 0), durationMs: END_MS };
  const { violation } = simulate(subject, plan, { observer: deaths });
  if (violation !== null) throw new Error(`swim, ${members} members: ${violation.message}`);
  const { knownMs, sentQuietly } = deaths;
  if (knownMs.length < members - 1) throw new Error(`swim, ${members} members: ${knownMs.length} know of the death`);
  return {
    members,
    messages: sentQuietly / members / ((DEATH_MS - QUIET_MS) / 1000),
    firstMs: Math.min(...knownMs),
    allMs: Math.max(...knownMs),
  };
}
