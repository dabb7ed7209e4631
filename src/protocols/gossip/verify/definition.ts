/** Membership by gossip as one value: how it is simulated and explored, and its mutants. */
import type { NodeId } from '../../../base/core/index.ts';
import { defineProtocol, type HistoryObserver, type World, withoutLeases } from '../../../simulator/index.ts';
import {
  defaultSwimConfig,
  type Member,
  SUSPICION_PERIODS,
  Swim,
  type SwimConfig,
  type SwimIndication,
  type SwimMessage,
  swimMessages,
  swimTimers,
} from '../index.ts';
import { NewsObserver, SwimRules } from './swim-rules.ts';

type Out = Parameters<Swim['step']>[1];

/** A member that is called dead lets it be. */
class Silent extends Swim {
  protected override answerBack(): void {}
}

/** A member that does not answer is dead at once. */
class Hasty extends Swim {
  protected override suspect(member: Member, _by: NodeId, now: number, out: Out): void {
    this.learn({ member: { ...member, status: 'dead' }, by: 0 }, now, out);
  }
}

/** Every difference is news. */
class Credulous extends Swim {
  protected override believes(member: Member, known: Member | undefined): boolean {
    return member.incarnation !== known?.incarnation || member.status !== known.status;
  }
}

/** A suspicion is told as if the suspect had begun anew. */
class SpeaksForOthers extends Swim {
  protected override suspect(member: Member, by: NodeId, now: number, out: Out): void {
    super.suspect({ ...member, incarnation: member.incarnation + 1 }, by, now, out);
  }
}

const PERIODS = 4;

function configOf(timeoutMs: number, peers: readonly NodeId[]): SwimConfig {
  const periodUs = (timeoutMs * 1000) / PERIODS;
  return { ...defaultSwimConfig, seeds: peers, periodUs, gossipUs: periodUs / 20, exchangeUs: periodUs * 10 };
}

/** Who is missing in whose list, or is in it without being there. */
function differs(world: World, core: readonly NodeId[]): string | null {
  for (const id of core) {
    const { members } = world.nodes[id - 1] as unknown as Swim;
    for (const other of world.servers) {
      const listed = members.some((member) => member.id === other && member.status === 'alive');
      if (listed !== core.includes(other)) return `n${id} takes n${other} for ${listed ? 'alive' : 'dead'}`;
    }
  }
  return null;
}

export const swim = defineProtocol<SwimMessage, never, SwimIndication, { readonly timeoutMs: number }, { readonly node: typeof Swim }>({
  name: 'swim',
  message: swimMessages,
  timers: swimTimers,
  settings: { timeoutMs: 400 },
  drawn: { timeoutMs: [200, 400, 1000] },
  survives: withoutLeases,
  parts: { node: Swim },
  create: (id, peers, { settings, parts }) => new parts.node(id, configOf(settings.timeoutMs, peers)),
  model: null,
  operation: () => ({ f: 'members' }),
  withoutCas: true,
  differs,
  mayStall: () => null,
  invariants: (reach, world, { timeoutMs }) => new SwimRules(reach, world, (SUSPICION_PERIODS * timeoutMs * 1000) / PERIODS),
  goals: [{ name: 'answered-back', about: 'a member that was called dead was taken back' }],
  mutants: [
    { id: 'silent', about: 'a member does not refute a report of its death', expected: 'convergence', node: Silent },
    { id: 'hasty', about: 'a member that does not answer is dead at once', expected: 'time-to-answer', node: Hasty },
    { id: 'credulous', about: 'older news about a member replace newer ones', expected: 'convergence', node: Credulous },
    { id: 'speaks-for-others', about: 'a suspicion has a new incarnation', expected: 'own-word', node: SpeaksForOthers },
  ],
  late: ['credulous'],
  explore: {
    about: 'time passes only by timers, and there are no clients',
    nodes: 2,
    inputs: () => [],
    observer: () => new NewsObserver() as HistoryObserver<unknown>,
    coverage: [{ disk: 'instant', bounds: { timers: 3, crashes: 1, drops: 1, duplicates: 0 }, inputs: 0 }],
  },
});
