/** The monitor of `lightcone watch` looks once a second at the nodes of each failure pattern, in simulated time. */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { createMonitor, EVERY_MS, lookingAt, type Trouble, type View } from '../../src/production/watch/index.ts';
import {
  failover,
  failurePatterns,
  priceFeed,
  runScript,
  type ScriptedRun,
  type Study,
  slowRaft,
} from '../../src/protocols/case-studies/index.ts';
import { raft } from '../../src/protocols/raft/verify/index.ts';
import type { ProtocolDefinition } from '../../src/simulator/index.ts';
import { nameOf, type Recording, serversOf, stateAt } from '../../src/verdicts/report/index.ts';

/** What a node would answer: its own role, epoch and committed entries, and nothing that only the simulator knows. */
function viewOf(recording: Recording, id: number, atUs: number, hasDigest: boolean): View {
  const { leads = false, leader, epoch = 0, epochText, value = '', entries = [] } = stateAt(recording, id, atUs) ?? {};
  const committed = entries.filter(({ settled }) => settled);
  const node = nameOf(recording, id);
  return {
    node,
    instance: node,
    cluster: 'simulated',
    role: leads ? 'primary' : 'standby',
    epoch: epochText === undefined ? null : epoch,
    position: committed.length,
    heldBack: null,
    receives: leader !== 0,
    ...(hasDigest && { digest: { revision: committed.length, value } }),
  };
}

/** Like most real primaries, those of `failover` offer no digest of their data. */
async function watch({ protocol, recording }: ScriptedRun): Promise<readonly Trouble[]> {
  const leaderless = protocol === priceFeed.name;
  let nowMs = 0;
  const look = async () => serversOf(recording).map((id) => viewOf(recording, id, nowMs * 1000, protocol !== failover.name));
  const words = { epoch: 'epoch', primary: 'primary', standby: 'standby', ...(leaderless && { leaderless }) };
  const monitor = createMonitor({ cluster: 'simulated', collectors: [lookingAt('nodes', look)], words, nowMs: () => nowMs });
  const troubles: Trouble[] = [];
  for (; nowMs * 1000 < recording.endUs; nowMs += EVERY_MS) troubles.push(...(await monitor.look()).troubles);
  return troubles;
}

function runOf(study: Study, index: number) {
  const picture = study.runs.at(index)?.picture;
  if (picture?.kind !== 'cluster') throw new Error(`${study.name} has no simulated run`);
  return picture;
}

/** The protocol of the failure run, and the alerts that its mitigation still raises. */
const patterns: { readonly [name: string]: readonly [ProtocolDefinition, readonly string[]] } = {
  'information-lag': [failover, ['stale-information']],
  'split-brain': [failover, []],
  'consensus-timeouts': [slowRaft, []],
  byzantine: [raft, []],
  cascade: [priceFeed, ['contradiction', 'spreading-inconsistency']],
};

describe.each(Object.entries(failurePatterns))('%s', (name, run) => {
  const study = run();
  const [protocol, remaining] = patterns[name] ?? [];

  it('raises the documented alert that it names, with the sentence that it quotes', async () => {
    const troubles = await watch(runOf(study, 0));
    expect(troubles.find(({ kind }) => kind === study.detection?.alert)?.sentence).toBe(study.detection?.sentence);
    const reference = readFileSync(new URL('../../docs/reference/alerts.md', import.meta.url), 'utf8');
    expect(reference).toContain(`\n## ${study.detection?.alert}\n`);
  });

  it('raises no alert in the same run without the fault', async () => {
    const { script } = runOf(study, 0);
    const operations = script.operations.filter(({ f }) => f !== 'damage');
    const healthy = runScript(protocol as ProtocolDefinition, {
      ...script,
      linkUs: [55_000, 90_000],
      operations,
      faults: [],
      messageFaults: [],
    });
    expect(await watch(healthy)).toEqual([]);
  });

  it('raises only the alerts for what the mitigation leaves unrepaired', async () => {
    const troubles = await watch(runOf(study, -1));
    expect([...new Set(troubles.map(({ kind }) => kind))]).toEqual(remaining);
  });
});
