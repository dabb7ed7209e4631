/** The fields of etcd's `StatusResponse` and `MemberListResponse` (rpc.proto). The gateway leaves out zeros and `false`. */

import { FENCE_MEMBER } from '../../graph/fences.ts';
import { type Json, object } from '../ask-json.ts';
import type { Stall } from '../stall.ts';

export interface Member {
  /** In decimal digits, like every id here. */
  readonly id: string;
  /** Its first client address, or its peer address if it has not started yet. */
  readonly address: string;
  readonly isLearner: boolean;
  /** It was added, and has never joined. */
  readonly isUnstarted?: boolean;
}

export interface Status {
  readonly node: string;
  readonly cluster: string;
  readonly id: string;
  /** Null: it knows none. */
  readonly leader: string | null;
  readonly term: number;
  readonly applied: number;
  readonly revision: number;
  readonly version: string;
  readonly isLearner: boolean;
  /** The alarms of all members, as far as this one knows them: `NOSPACE`, `CORRUPT`, or `FENCE` for that of a recovery. */
  readonly alarms: readonly string[];
  /** Empty if unknown. A learner does not list them. */
  readonly members: readonly Member[];
  /** The error with which it refused to list them. */
  readonly listRefusal?: string;
  readonly stall?: Stall;
}

const list = (value: unknown): readonly unknown[] => (Array.isArray(value) ? value : []);
const isId = (value: unknown): value is string => typeof value === 'string' && /^\d+$/.test(value);

/** Null if the answer is not etcd's. */
export function statusOf(node: string, json: Json): Status | null {
  const { cluster_id: cluster, member_id: id, revision = 0 } = object(json.header);
  if (typeof cluster !== 'string' || !isId(id)) return null;
  return {
    node,
    cluster,
    id,
    leader: isId(json.leader) && json.leader !== '0' ? json.leader : null,
    term: Number(json.raftTerm ?? 0),
    applied: Number(json.raftAppliedIndex ?? json.raftIndex ?? 0),
    revision: Number(revision),
    version: String(json.version),
    isLearner: json.isLearner === true,
    alarms: list(json.errors).flatMap((error) =>
      String(error).includes(FENCE_MEMBER) ? 'FENCE' : (/alarm:\s*([A-Z]+)/.exec(String(error))?.[1] ?? []),
    ),
    members: [],
  };
}

export const membersOf = ({ members }: Json): readonly Member[] =>
  list(members)
    .map(object)
    .flatMap(({ ID: id, clientURLs, peerURLs, isLearner }) => {
      const address = String(list(clientURLs)[0] ?? list(peerURLs)[0] ?? id).replace(/^\w+:\/\//, '');
      return isId(id) ? [{ id, address, isLearner: isLearner === true, isUnstarted: list(clientURLs).length === 0 }] : [];
    });
