/** The protocols of the lab, in the order of its menu. Each is loaded when it is first chosen. */
import type { Shelf } from './model/sharing.ts';

export const builtIn: Shelf = {
  raft: { title: 'Raft', load: () => import('./protocols/raft.ts') },
};
