/** Makes nodes of a user's cluster lie, asks the others to reach consensus, and restores the liars whatever happens. */
import { LightconeError } from '../../../base/core/index.ts';
import { breath, pause } from '../system/pause.ts';
import { judgeConsensusAnswer, undecidedAttempt } from './consensus-answer.ts';
import { throwIfAborted } from './live-run.ts';
import { freshKeyPrefix } from './live-target.ts';
import type { ConsensusAttempt, LyingCluster } from './target.ts';
import { addressesOf, callUntilAborted, messageOf, type UserContext, UserFault, type UserFunction } from './user-calls.ts';
import type { UserNetwork } from './user-network.ts';

type Groups = readonly (readonly string[])[];

const times = { partitionMs: 2000, recoveryMs: 2000 } as const;

export class UserLiars implements LyingCluster {
  /** The nodes that were made to lie although no function restores them. */
  readonly unrestored: Set<string>;
  readonly #context: UserContext;
  readonly #network: UserNetwork;
  readonly #dataNodes: readonly string[];
  readonly #prefix = freshKeyPrefix();
  readonly #pendingProposals: string[] = [];
  #proposals = 0;

  constructor(context: UserContext, network: UserNetwork, dataNodes: readonly string[], unrestored: Set<string>) {
    this.#context = context;
    this.#network = network;
    this.#dataNodes = dataNodes;
    this.unrestored = unrestored;
  }

  async attempt(liars: readonly string[], partitions: readonly (Groups | null)[]): Promise<ConsensusAttempt[] | string> {
    const { signal, functions, addresses } = this.#context;
    const faults = new Map<string, UserFault>();
    const run = async (): Promise<ConsensusAttempt[] | string> => {
      for (const liar of liars) {
        throwIfAborted(signal);
        const fault = new UserFault(this.#context);
        faults.set(liar, fault);
        const problem = await fault.begin(functions.lie as UserFunction, addresses.get(liar));
        if (problem !== null) return problem;
      }
      const attempts: ConsensusAttempt[] = [];
      for (const groups of partitions) {
        throwIfAborted(signal);
        attempts.push(await (groups === null ? this.#propose(liars) : this.#proposeDuringPartition(liars, groups)));
      }
      return attempts;
    };
    const [outcome] = await Promise.allSettled([run()]);
    const restored = await Promise.allSettled([...faults].map(([liar, fault]) => this.#restore(liar, fault)));
    // A failed heal and each failed restoration need a repair, so none may hide another.
    const errors = [outcome, ...restored].flatMap((settled) => (settled.status === 'rejected' ? [settled.reason as LightconeError] : []));
    const repairs = errors.filter(({ code }) => code === 'LC_ENVIRONMENT').map(({ message }) => message);
    if (repairs.length > 0) throw new LightconeError('LC_ENVIRONMENT', repairs.join('; '));
    if (outcome.status === 'rejected') throw outcome.reason;
    throwIfAborted(signal);
    return outcome.value;
  }

  async #restore(liar: string, fault: UserFault): Promise<void> {
    const { functions, addresses } = this.#context;
    if (functions.stopLying !== undefined) return fault.end(functions.stopLying, `${liar} may still lie`, addresses.get(liar));
    this.unrestored.add(liar);
    process.emitWarning(`${liar} still lies: restore it by hand, or add a \`restoreNormalBehavior\` method.`, 'LightconeWarning');
    // Node.js prints the warning on a later tick, and Ctrl-C ends the process as soon as the test has returned.
    await breath();
  }

  async #propose(liars: readonly string[]): Promise<ConsensusAttempt> {
    const context = this.#context;
    const proposal = `${this.#prefix}p${++this.#proposals}`;
    const honest = [...context.addresses.keys()].filter((node) => !liars.includes(node));
    const deciders = this.#dataNodes.filter((node) => honest.includes(node));
    const ask = (): unknown => context.functions.consensus?.call(proposal, addressesOf(context, honest));
    const attempt = await callUntilAborted(ask, context.protocolTimeoutMs, context.signal)
      .then((answer) => judgeConsensusAnswer(context, { proposal, liars, deciders, pendingProposals: this.#pendingProposals }, answer))
      .catch((error) => undecidedAttempt(liars, `\`attemptConsensus\` failed: ${messageOf(error, context.hide)}`));
    if (!attempt.decidedProposal) this.#pendingProposals.push(proposal);
    return attempt;
  }

  /** The attempt begins during the partition, and may end after the heal. */
  async #proposeDuringPartition(liars: readonly string[], groups: Groups): Promise<ConsensusAttempt> {
    const { signal } = this.#context;
    let attempt: Promise<ConsensusAttempt>;
    let partition: ConsensusAttempt['partition'] = 'effective';
    try {
      const problem = await this.#network.partition(groups, times.partitionMs, 0);
      if (problem !== null) return { ...undecidedAttempt(liars, problem), partition: 'failed' };
      attempt = this.#propose(liars);
      const early = await Promise.all([Promise.race([attempt, pause(times.partitionMs, signal)]), pause(times.partitionMs, signal)]);
      if (early[0]?.problem === null) partition = 'no-effect';
    } finally {
      await this.#network.heal();
    }
    await pause(times.recoveryMs, signal);
    return { ...(await attempt), partition };
  }
}
