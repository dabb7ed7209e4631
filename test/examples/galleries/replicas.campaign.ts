import { testBugsAndFixes } from './gallery.ts';

testBugsAndFixes([
  ['replicas/overselling', /item \d+ is oversold/],
  ['replicas/lost-payment', /payment \d+ was acknowledged, but has no row/],
  ['replicas/own-write', /order \d+ was confirmed, and then not found/],
  ['replicas/early-job', /user \d+ was never greeted/],
  ['replicas/lost-lock', /invoice \d+ was paid twice/],
  ['replicas/demoted-pool', /writes still fail after the failover/],
]);
