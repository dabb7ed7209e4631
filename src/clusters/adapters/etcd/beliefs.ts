/** The beliefs of an etcd node, from its log and its status: term, role, leader, and the last entry that it has applied. */
import { quietly } from '../completion.ts';
import type { ObservedBelief } from '../system.ts';
import type { Gateway } from './gateway.ts';
import type { RaftLog } from './raft-log.ts';

/** etcd identifies members by numbers. The header of each answer contains the number of the node that sent it. */
export class MemberNames {
  readonly #names = new Map<string, string>();

  learn(id: string, node: string): void {
    this.#names.set(id, node);
  }

  nameOf(id: string): string | null {
    return this.#names.get(id) ?? null;
  }

  idOf(node: string): string | null {
    for (const [id, name] of this.#names) if (name === node) return id;
    return null;
  }

  forget(node: string): void {
    for (const [id, name] of this.#names) if (name === node) this.#names.delete(id);
  }
}

/** `terms`: where the term of a node's role is found. etcd's status has an older one, so without its log no terms are reported. */
export async function beliefsOf(
  node: string,
  gateway: Gateway,
  names: MemberNames,
  terms: RaftLog | 'status' | null = null,
): Promise<readonly ObservedBelief[]> {
  const status = await quietly(gateway.status());
  if (status === null) return [];
  const id = String((status.header as { readonly member_id?: string } | undefined)?.member_id ?? '');
  names.learn(id, node);
  const position: ObservedBelief = { kind: 'position', value: Number(status.raftAppliedIndex ?? status.raftIndex ?? 0) };
  const named = (leader: string | null): string | null => (leader === null ? null : (names.nameOf(leader) ?? `member ${leader}`));
  const learner = status.isLearner === true;
  const leader = String(status.leader ?? '0');
  const role = leader === id ? 'leader' : learner ? 'learner' : leader === '0' ? 'candidate' : 'follower';
  const reported = { role, term: Number(status.raftTerm ?? 0), leader: leader === '0' ? null : leader };
  const state = terms === 'status' ? reported : (terms?.read() ?? null);
  if (state !== null) {
    const { role, term: epoch, leader } = state;
    return [
      { kind: 'epoch', value: epoch },
      { kind: 'role', value: learner ? 'learner' : role, epoch },
      { kind: 'leader', value: named(leader), epoch },
      position,
    ];
  }
  return [{ kind: 'role', value: role }, { kind: 'leader', value: named(reported.leader) }, position];
}
