/** The group of a Raft subclass that overrides `progress` or `newProgress`. Other nodes use `Group` and skip the detour. */
import type { NodeId } from '../../base/core/index.ts';
import type { RaftConfig } from './config.ts';
import { Group } from './group.ts';
import type { Progress } from './progress.ts';

interface Overrides {
  progress(id: NodeId): Progress | null;
  newProgress(id: NodeId): Progress;
}

export class DelegatingGroup extends Group {
  readonly #node: Overrides;

  constructor(id: NodeId, config: RaftConfig, node: Overrides) {
    super(id, config);
    this.#node = node;
  }

  /** The lookup without the override, for `super.progress`. */
  storedMember(id: NodeId): Progress | null {
    return super.member(id);
  }

  override member(id: NodeId): Progress | null {
    return this.#node.progress(id);
  }

  protected override newProgress(id: NodeId): Progress {
    return this.#node.newProgress(id);
  }
}
