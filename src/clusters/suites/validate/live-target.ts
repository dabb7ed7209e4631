/** Makes a live cluster a target of the suite. The cluster keeps running between scenarios, and each of them gets fresh keys. */
import { randomBytes } from 'node:crypto';
import type { Scenario } from '../../../verdicts/scenario/index.ts';
import type { EarlierWrites } from './experiment/experiment.ts';
import { type LiveCluster, leaderAmong } from './live-cluster.ts';
import { runLive, throwIfAborted } from './live-run.ts';
import { graceMs, type RunRequest, type TargetRun, type ValidationTarget } from './target.ts';

/** A target that may hold servers. Call `close` when the tests are done, also after an error. */
export interface OpenTarget extends ValidationTarget {
  /** Facts for the report, such as the version of the system and the folder with its logs. */
  facts(): { readonly [name: string]: string };
  close(): Promise<void>;
  /** The entry of `nodes` for an address that the user gave. */
  nameOf?(address: string): string | undefined;
  /** Hides the passwords of the user's addresses in a text. */
  withoutSecrets?(text: string): string;
}

/** Only the delay and the sync time are used: they say when a partition is certainly in force. */
const timing = { delayMaxMs: 100, heartbeatMs: 100, electionTimeoutMaxMs: 2000, syncMaxMs: 100 };

/** A prefix that no earlier validation has used. Seeds repeat, so it is not derived from one. */
export const freshKeyPrefix = (): string => `lightcone_${randomBytes(6).toString('hex')}_`;

type Description = Pick<ValidationTarget, 'name' | 'scenarioTarget' | 'nodes'> & Required<Pick<ValidationTarget, 'profile'>>;

export function liveTarget(description: Description, cluster: LiveCluster, signal: AbortSignal): ValidationTarget {
  const keyPrefix = freshKeyPrefix();
  let earlier: EarlierWrites | undefined;
  async function perform(scenario: Scenario, request: RunRequest = {}): Promise<TargetRun> {
    throwIfAborted(signal);
    const faults = scenario.faults.filter(({ fault }) => description.profile.faults.includes(fault));
    const { profile } = description;
    const experiment = {
      scenario: { ...scenario, faults },
      request,
      profile,
      mayRefuseReads: profile.leaderReads === true,
      graceMs: graceMs({ timing }),
    };
    const { run, written } = await runLive({ ...experiment, cluster, keyPrefix, earlier, signal });
    earlier = written;
    return run;
  }
  return {
    ...description,
    tolerates: 'crashes',
    timing,
    virtualTime: false,
    perform,
    run: async (scenario) => (await perform(scenario)).trace,
    async leader() {
      throwIfAborted(signal);
      if ((await cluster.ready()) !== null) return null;
      return leaderAmong(await Promise.all(description.nodes.map(async (node) => [node, await cluster.beliefs(node)] as const)));
    },
  };
}
