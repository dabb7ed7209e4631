/** All drills, by name. */
import type { Drill } from './drill.ts';
import { postgresTwoPrimaries } from './postgres-two-primaries.ts';
import { troubleDrills } from './trouble-drills.ts';

export const drills: { readonly [name: string]: Drill } = { 'postgres-two-primaries': postgresTwoPrimaries, ...troubleDrills };
