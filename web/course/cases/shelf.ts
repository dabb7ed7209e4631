/** The protocols of the case studies, patterns and exercises, so that the playground can take their runs over. */
import type { Shelf } from '../../lab/model/sharing.ts';

export const appliedShelf: Shelf = {
  failover: { title: 'Primary and standbys', load: () => import('./failover.ts') },
  shop: { title: 'Shop', load: () => import('./shop.ts') },
  merging: { title: 'Replicas that merge', load: () => import('../exercises/merging.ts') },
  'price-feed': { title: 'Price feed', load: () => import('../patterns/price-feed.ts') },
  'raft-slow-links': { title: 'Raft on slow links', load: () => import('../patterns/slow-raft.ts') },
  'raft-false-values': { title: 'Raft with a liar', load: () => import('../patterns/lying-raft.ts') },
};
