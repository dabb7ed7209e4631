/** Answers to the playbook, for its tests. */
import type { Needs } from './course/playbook/playbook.ts';

export const someNeeds: Needs = {
  name: 'orders',
  strong: true,
  alwaysWritable: false,
  audit: false,
  survives: 'region',
  regions: ['virginia', 'frankfurt', 'singapore'],
  hosts: ['db1.example', 'db2.example:6432', '[::1]'],
};

/** Every combination of the answers that are not places or texts. */
export const allNeeds: readonly Needs[] = Array.from({ length: 16 }, (_, bits) => ({
  ...someNeeds,
  strong: (bits & 1) !== 0,
  alwaysWritable: (bits & 2) !== 0,
  audit: (bits & 4) !== 0,
  survives: (bits & 8) === 0 ? 'zone' : 'region',
}));
