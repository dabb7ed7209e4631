/**
 * The definitions of the Byzantine generals for the simulator, with oral and with signed messages (Lamport, Shostak,
 * Pease 1982).
 */

import { checkFields, type NodeId, type OptionFields, type Random, type Schema, type Value } from '../../../base/core/index.ts';
import {
  type AnyNode,
  type Goal,
  type LyingSpeech,
  PART_FIELDS,
  type PlannedOperation,
  type Reach,
  type Subject,
} from '../../../simulator/index.ts';
import {
  type Deal,
  type OralConfig,
  OralGenerals,
  type OralMessage,
  oralSchema,
  RETREAT,
  type SignedConfig,
  SignedGenerals,
  type SignedMessage,
  signedContent,
  signedSchema,
} from '../index.ts';
import { type GameSettings, oralTraitors, signedTraitors } from './game-settings.ts';
import { gameSubject } from './game-subject.ts';
import type { Played } from './game-watch.ts';
import { generalsDescription, orderName } from './generals-description.ts';

export type OralClass = new (id: NodeId, peers: readonly NodeId[], config: OralConfig) => OralGenerals;
export type SignedClass = new (id: NodeId, peers: readonly NodeId[], config: SignedConfig) => SignedGenerals;

const ORDERS = 3;

const goals: readonly Goal[] = [
  { name: 'traitor-commanded', about: 'a game was judged whose commander lied' },
  { name: 'attacked-under-traitor', about: 'the loyal ones attacked together on the word of a commander who lied' },
];

/** One of three orders; retreat is one of them. */
const order = ({ f, key, value }: PlannedOperation): Value => ({ f: 'attack', order: (f === 'read' ? key : value) % ORDERS });

/** Chooses a commander, unless the operation names one. Only the commander is told the order. */
const deal: Deal = (op, players, choose) => {
  const { order: given, commander = players[choose(players.length)] as NodeId } = op as {
    readonly order: Value;
    readonly commander?: NodeId;
  };
  return new Map(players.map((player) => [player, { f: 'attack', commander, ...(player === commander ? { order: given } : {}) }]));
};

/** Loyal lieutenants obey the same order (IC1), and it is that of a loyal commander (IC2). */
function judge(game: Played, reach: Reach): readonly [string, string] | null {
  const { faultless, decided, told } = game;
  const [first] = faultless;
  if (first === undefined) return null;
  const { commander } = told.get(first) as { readonly commander: NodeId };
  const decision = (id: NodeId): string => `n${id} decided to ${orderName(decided.get(id) ?? null)}`;
  const dissenter = faultless.find((id) => decided.get(id) !== decided.get(first));
  if (faultless.includes(commander)) {
    const given = (told.get(commander) as { readonly order: number }).order;
    const disobedient = faultless.find((id) => decided.get(id) !== given);
    if (disobedient === undefined) return null;
    const sentence = `the loyal commander n${commander} gave the order to ${orderName(given)}, and ${decision(disobedient)} (IC2)`;
    return [dissenter === undefined ? 'validity' : 'agreement', sentence];
  }
  if (dissenter !== undefined) return ['agreement', `two loyal lieutenants differ: ${decision(first)}, and ${decision(dissenter)} (IC1)`];
  if (game.lies(commander)) reach('traitor-commanded');
  if (game.lies(commander) && decided.get(first) !== RETREAT) reach('attacked-under-traitor');
  return null;
}

const other = (random: Random, given: number): number => (given + 1 + random.below(ORDERS - 1)) % ORDERS;

const oralSpeech: LyingSpeech<OralMessage> = {
  proved: () => null,
  withProof: (message) => message,
  lie(random, message) {
    const lie = { ...message, order: other(random, message.order) };
    // As if somebody else had said it.
    return random.below(4) > 0 || message.path.length < 2 ? lie : { ...lie, path: [...message.path.slice(0, -1), 1 + random.below(4)] };
  },
};

const signedSpeech: LyingSpeech<SignedMessage> = {
  proved: ({ game, order: given, signers }) => ({ content: signedContent(game, given, signers), proof: 'signature' }),
  withProof: (message, signature) => ({ ...message, signatures: [...message.signatures.slice(0, -1), signature] }),
  // Another order; or one as if the liar commanded.
  lie: (random, message, from) =>
    random.below(4) === 0
      ? { ...message, order: other(random, message.order), signers: [from], signatures: [null] }
      : { ...message, order: other(random, message.order) },
  *holds(node) {
    for (const { name, orders } of (node as unknown as SignedGenerals).games.values())
      for (const [given, message] of orders)
        for (const [i, signer] of (message?.signers ?? []).entries())
          yield { signer, content: signedContent(name, given, (message as SignedMessage).signers.slice(0, i + 1)) };
  },
};

const roundUs = ({ roundMs }: GameSettings): number => roundMs * 1000;

export interface GeneralsParts {
  readonly node?: OralClass;
  readonly invariants?: boolean;
  /** Checks the game as if it tolerated this number of traitors, to show that it does not. */
  readonly promised?: number;
}

const ORAL_FIELDS: OptionFields<GeneralsParts> = { node: 'refuse', promised: 'refuse', ...PART_FIELDS };

export function generalsSubject(parts: GeneralsParts = {}): Subject {
  checkFields('generalsSubject', parts, ORAL_FIELDS);
  const NodeClass = parts.node ?? OralGenerals;
  const subject = gameSubject(
    {
      name: 'generals',
      message: oralSchema as Schema<unknown>,
      speech: oralSpeech as LyingSpeech,
      deal,
      goals,
      operation: order,
      judge,
      create: (id, peers, settings) =>
        new NodeClass(id, peers, { roundUs: roundUs(settings), traitors: oralTraitors(settings, peers.length) }) as unknown as AnyNode,
      survives: (players, settings) => parts.promised ?? Math.min(oralTraitors(settings, players), Math.floor((players - 1) / 3)),
      rounds: (players, settings) => oralTraitors(settings, players) + 1,
    },
    parts.invariants ?? true,
  );
  return { ...subject, ...generalsDescription };
}

const SIGNED_FIELDS: OptionFields<Parameters<typeof signedGeneralsSubject>[0]> = { node: 'refuse', ...PART_FIELDS };

export function signedGeneralsSubject(parts: { readonly node?: SignedClass; readonly invariants?: boolean } = {}): Subject {
  checkFields('signedGeneralsSubject', parts, SIGNED_FIELDS);
  const NodeClass = parts.node ?? SignedGenerals;
  return gameSubject(
    {
      name: 'signed-generals',
      message: signedSchema as Schema<unknown>,
      speech: signedSpeech as LyingSpeech,
      deal,
      // Two signed orders of a commander prove that it lies: then all retreat.
      goals: goals.filter(({ name }) => name !== 'attacked-under-traitor'),
      operation: order,
      judge,
      create: (id, peers, settings) =>
        new NodeClass(id, peers, { roundUs: roundUs(settings), traitors: signedTraitors(settings, peers.length) }) as unknown as AnyNode,
      survives: (players, settings) => Math.min(signedTraitors(settings, players), Math.max(0, players - 2)),
      rounds: (players, settings) => signedTraitors(settings, players) + 1,
    },
    parts.invariants ?? true,
  );
}
