import { testBugsAndFixes } from './gallery.ts';

testBugsAndFixes([
  ['mongodb/rollback', /payment \d+ was acknowledged, but has no document/],
  ['mongodb/stale-read', /order \d+ was stored, and then not found/],
]);
