/** The drills of `lightcone recover`. Each runs three times: undisturbed, killed at every step, and with a full disk. */
import { exitCodes, LightconeError } from '../../../src/base/core/index.ts';
import { etcdScenes } from './etcd-scenes.ts';
import { postgresScenes } from './postgres-scenes.ts';
import { redisScenes } from './redis-scenes.ts';
import { type Disturbance, disturbances, runScene } from './run-scene.ts';
import type { RecoveryDrill } from './scene.ts';

const FENCE_MS = 2000;

export const recoveryDrills: readonly RecoveryDrill[] = [...postgresScenes, ...redisScenes, ...etcdScenes];

type Chosen = readonly [RecoveryDrill, Disturbance];

/** `recover` stands for all drills. Names of disturbances limit the runs to those. */
export function recoveryDrillsNamed(names: readonly string[]): readonly Chosen[] {
  const named = disturbances.filter((one) => names.includes(one));
  const drills = recoveryDrills.filter(({ name }) => names.includes(name) || names.includes('recover'));
  const missing = [...new Set(drills.flatMap((drill) => drill.missing()))];
  if (missing.length > 0) throw new LightconeError('LC_ENVIRONMENT', `the drill needs ${missing.join(', ')}: npx lightcone doctor`);
  return drills.flatMap((drill) => (named.length === 0 ? disturbances : named).map((one): Chosen => [drill, one]));
}

export async function runRecoveryDrills(chosen: readonly Chosen[]): Promise<number> {
  const interruption = new AbortController();
  process.once('SIGINT', () => interruption.abort());
  let code: number = exitCodes.pass;
  for (const [drill, disturbance] of chosen) {
    const { failures, acknowledged, fencedAfterMs, remark, output } = await runScene(drill, disturbance, interruption.signal);
    if (failures.length > 0 || chosen.length === 1) console.log(output);
    const fenced =
      disturbance === 'undisturbed' ? `fenced after ${Math.round(fencedAfterMs ?? Number.NaN)} ms (at most ${FENCE_MS})` : remark;
    const verdict = `${failures.length === 0 ? 'PASS' : 'FAIL'} ${drill.name}, ${disturbance}: ${acknowledged} acknowledged writes; ${fenced}`;
    console.log([verdict, ...failures].join('\n  '));
    if (failures.length > 0) code = exitCodes.violation;
    else if (code === exitCodes.pass && disturbance === 'undisturbed' && !((fencedAfterMs ?? Number.NaN) <= FENCE_MS))
      code = exitCodes.thresholdMissed;
  }
  return code;
}
