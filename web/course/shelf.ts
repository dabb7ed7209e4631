/** All protocols that the playground can open: its own, and those that only the course uses. */
import type { Shelf } from '../lab/model/sharing.ts';
import { builtIn } from '../lab/shelf.ts';

export const courseShelf: Shelf = {
  ...builtIn,
};
