/** The simulator's use of the cache folder. */
import { findOrFillFolder } from '../../../../base/node/cached-folder.ts';
import { unlogged } from '../../runtime/cache/results.ts';

/** Whether the folder was there before changes no result. */
export const cached: typeof findOrFillFolder = (...args) => unlogged(() => findOrFillFolder(...args));
