/** Lightcone's own store, as real processes. It speaks etcd's API, so it is tested with etcd's clients and scenarios. */
import { defineScenario } from '../../../verdicts/scenario/index.ts';
import { attachEtcd } from '../etcd/attach.ts';
import { etcd } from '../etcd/etcd.ts';
import { scenarios } from '../schedule.ts';
import { defineSystem, type System } from '../system.ts';
import { startLightcone } from './server.ts';

/** The store always uses pre-vote, so the scenarios that compare runs with and without it are left out. */
const shared = Object.entries(etcd.scenarios)
  .filter(([name]) => !name.startsWith('one-way-follower'))
  .map(([name, make]): [string, System['scenarios'][string]] => [
    name,
    (options) => defineScenario({ ...make(options), name: `lightcone-${name}`, target: 'lightcone' }),
  ]);

const own = scenarios('lightcone', {
  'rolling-restart': (time, { nodes }) => ({
    about: 'Each member is stopped and started again in turn. Every answer stays linearizable.',
    workload: 'cas-register',
    faults: Array.from({ length: nodes }, (_, at) =>
      time.during(0.1 + (0.8 * at) / nodes, 0.1 + (0.8 * (at + 0.4)) / nodes, { fault: 'restart', node: `n${at + 1}` }),
    ),
  }),
  'replace-member': (time) => ({
    about: 'A follower loses its disk and is replaced by a new member, and then the leader. Every answer stays linearizable.',
    workload: 'cas-register',
    faults: [
      time.during(0.1, 0.2, { fault: 'disk-loss', node: 'follower' }),
      time.during(0.55, 0.7, { fault: 'disk-loss', node: 'leader' }),
    ],
  }),
});

export const lightcone = defineSystem({
  name: 'lightcone',
  about: "Lightcone's own store, which `lightcone up` runs",
  requires: [],
  capabilities: etcd.capabilities,
  scenarios: { ...Object.fromEntries(shared), ...own },
  validation: { settings: { electionTimeoutMs: 1000 } },
  start: startLightcone,
  attach: attachEtcd,
});
