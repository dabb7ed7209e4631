/** The drills of `lightcone recover`. CI runs a sample; `npm run test:all` runs each with every disturbance. */
import { expect, it } from 'vitest';
import { recoveryDrills } from '../../tools/drills/recover/recovery-drills.ts';
import { disturbances, runScene } from '../../tools/drills/recover/run-scene.ts';
import { byLevel } from '../support/level.ts';

/**
 * The drills under Patroni and Sentinel race against them, and so depend on the machine's speed.
 * CI recovers PostgreSQL in recover-postgres.ci.ts and its neighbours.
 */
const IN_CI = ['recover-redis full-disk', 'recover-etcd-altered undisturbed'];

for (const drill of recoveryDrills)
  for (const disturbance of disturbances.filter((one) => byLevel({ test: IN_CI.includes(`${drill.name} ${one}`), all: true })))
    it(`${drill.name}, ${disturbance}: every acknowledged write is on the winner or saved`, { timeout: 600_000 }, async ({
      skip,
      signal,
    }) => {
      skip(drill.missing().length > 0, `needs ${drill.missing().join(', ')}: npx lightcone doctor`);
      const { failures, output } = await runScene(drill, disturbance, signal);
      expect(failures, output).toEqual([]);
    });
