/** `races.ci.ts` finds the bugs of this gallery. */
import { races } from '../races.ts';
import { testFixes } from './gallery.ts';

testFixes(races);
