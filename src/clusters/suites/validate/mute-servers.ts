/**
 * Finds the servers of a simulation that clients asked and never got an answer from. Clients move on to the next server,
 * so the history does not show them. A server also counts as answering if another replies for it, as in a chain.
 */
import type { NodeId } from '../../../base/core/index.ts';
import type { Payload } from '../../../simulator/index.ts';
import { OK, type TraceView } from '../../../verdicts/trace/index.ts';
import { isRead } from './partition-evidence.ts';

/** The nodes at which every operation failed, or every read. Only meaningful where no node sends its clients to a leader. */
export function failingNodes({ history }: TraceView, nodes: readonly string[]): string[] {
  const rows = Array.from({ length: history.count }, (_, row) => row);
  const allFailed = (some: readonly number[]): boolean => some.length > 0 && some.every((row) => history.status[row] !== OK);
  return nodes.filter((node) => {
    const own = rows.filter((row) => history.nodes[history.node[row] as number] === node);
    return allFailed(own) || allFailed(own.filter((row) => isRead(history, row)));
  });
}

export class MuteServers {
  readonly #asked = new Set<NodeId>();
  readonly #answering = new Set<NodeId>();
  /** The server that each client asked last. */
  readonly #lastAsked = new Map<NodeId, NodeId>();

  sent(from: NodeId, to: NodeId, kind: Payload): void {
    if (kind === 'request') {
      this.#asked.add(to);
      this.#lastAsked.set(from, to);
    } else if (kind === 'reply') this.#answering.add(from).add(this.#lastAsked.get(to) ?? from);
  }

  among(nodes: readonly string[]): string[] {
    return nodes.filter((_, i) => this.#asked.has(i + 1) && !this.#answering.has(i + 1));
  }
}
