import { testBugsAndFixes } from './gallery.ts';

testBugsAndFixes([
  ['mongodb/checkout', /order \d+ was charged twice/],
  ['mongodb/lost-update', /deposits of 1 were acknowledged, but the balance is/],
  ['mongodb/upsert', /user\d+@shop.example has \d users/],
]);
