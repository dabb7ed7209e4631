/** Both releases of a program, as its runs need them. */
import type { CheckedService } from '../../../definition/index.ts';
import type { UpgradedProgram } from '../releases/release.ts';
import { migrationsOfRedeployment, migrationsOfUpgrade } from './migrations.ts';
import type { Releases } from './rollout.ts';

/** Undefined for a program without a previous release. */
export function releasesOf(current: CheckedService): Releases | undefined {
  const { previous, migrateSteps } = current as UpgradedProgram;
  if (previous === undefined) return undefined;
  const upgrade = migrationsOfUpgrade(current, previous, migrateSteps?.steps);
  // A migration in a control run would take the same locks, and so excuse itself. The steps that `migrate` names may only work once.
  const none = { ...upgrade, steps: [] };
  const repeated = migrateSteps === undefined ? migrationsOfRedeployment(current, upgrade.rewritten) : none;
  return {
    current,
    previous,
    upgrade,
    migrationsOf: ({ from, to, repeatsMigrations }) => (from !== to ? upgrade : repeatsMigrations ? repeated : none),
  };
}
