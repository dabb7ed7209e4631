import { testBugsAndFixes } from './gallery.ts';

testBugsAndFixes([
  ['mysql/checkout', /order \d+ was charged twice/],
  ['mysql/lost-update', /deposits of 1 were acknowledged, but the balance is/],
  ['mysql/deadlock', /the accounts hold \d+, and not 200/],
]);
