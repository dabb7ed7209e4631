/**
 * Is there one truth about who leads? Two primaries of one cluster that take writes are a split brain, whatever their
 * timelines. During a fail-over the old primary may still take itself for one although it acknowledges nothing: that is
 * told apart as far as its answer shows it; in doubt it counts as acting. A server without an answer may be anything.
 */
import { type Answer, hasAnswered, type Silence, type View } from './view.ts';

export type State =
  /** There is one primary, and no server contradicts that. */
  | 'one-truth'
  /** Several primaries of one cluster take writes. */
  | 'split-brain'
  /** Several servers believe that they are the primary. At most one of them takes writes. */
  | 'fail-over'
  /** A standby follows a different timeline from the primary's. */
  | 'disagreement'
  | 'no-primary'
  /** A server did not answer, so its role is unknown. */
  | 'silence'
  /** The servers belong to different clusters. */
  | 'several-clusters';

export interface Finding {
  readonly state: State;
  /** One line for people. It stays the same while no server changes its belief. */
  readonly sentence: string;
  /** The views that led to this result. */
  readonly evidence: readonly View[];
}

/** A system's names for its roles and epochs. */
export interface Words {
  readonly epoch: string;
  readonly primary: string;
  readonly standby: string;
  /** True if the system has no leader. The servers are then checked for seeing the same cluster. */
  readonly leaderless?: true;
}

export const postgresWords: Words = { epoch: 'timeline', primary: 'primary', standby: 'standby' };
/** For a service of one's own. */
export const usualWords: Words = { epoch: 'epoch', primary: 'leader', standby: 'follower' };
export const rabbitmqWords: Words = { epoch: 'epoch', primary: 'leader', standby: 'node', leaderless: true };
export const redisWords: Words = { epoch: 'promoted at offset', primary: 'primary', standby: 'replica' };
export const etcdWords: Words = { epoch: 'term', primary: 'leader', standby: 'follower' };

const held: { readonly [why in NonNullable<Answer['heldBack']>]: string } = {
  'read-only': 'is set to read-only',
  'no-synchronous-standby': 'waits for a synchronous standby that is not there',
  deposed: 'has lost its majority',
};

const listed = (parts: readonly string[]): string =>
  parts.length < 2 ? parts.join('') : `${parts.slice(0, -1).join(', ')} and ${parts.at(-1)}`;

const leading =
  (words: Words) =>
  ({ node, epoch }: Answer): string =>
    epoch === null ? node : `${node} (${words.epoch} ${epoch})`;

/** A server that has several addresses counts once. */
const distinct = (answers: readonly Answer[]): readonly Answer[] =>
  answers.filter(({ instance }, i) => answers.findIndex((other) => other.instance === instance) === i);

/** Those of the first cluster in which several act. */
function rivals(primaries: readonly Answer[]): readonly Answer[] {
  const acting = primaries.filter(({ heldBack }) => heldBack === null);
  const contested = acting.find(({ cluster, node }) => acting.some((other) => other.cluster === cluster && other.node !== node));
  return acting.filter(({ cluster }) => cluster === contested?.cluster);
}

function failOver(primaries: readonly Answer[], words: Words): Finding {
  const [newest, ...others] = [...primaries].sort(
    (a, b) => (b.epoch ?? 0) - (a.epoch ?? 0) || Number(a.heldBack !== null) - Number(b.heldBack !== null),
  ) as [Answer, ...Answer[]];
  const still = others.map(({ node, epoch, heldBack }) => {
    const but = heldBack === null ? 'and takes writes' : `but ${held[heldBack]}`;
    const ofEpoch = epoch === null ? '' : ` of ${words.epoch} ${epoch}`;
    return `${node} still claims to be the ${words.primary}${ofEpoch}, ${but}`;
  });
  const leads = `${leading(words)(newest)} is the newest ${words.primary}${newest.heldBack === null ? '' : `, but ${held[newest.heldBack]}`}`;
  return { state: 'fail-over', sentence: `Fail-over under way: ${leads}; ${listed(still)}.`, evidence: primaries };
}

function silence(silent: readonly Silence[], primary: Answer | undefined, words: Words): Finding {
  const known =
    primary === undefined ? `no other server is a ${words.primary}` : `of the others, ${leading(words)(primary)} is the ${words.primary}`;
  const sentence = `Not known: ${listed(silent.map(({ node, silence: why }) => `${node} ${why}`))}; ${known}.`;
  return { state: 'silence', sentence, evidence: silent };
}

/** Compares the views of all servers, taken at the same time. */
export function findTruth(views: readonly View[], words: Words = postgresWords): Finding {
  const answers = distinct(views.filter(hasAnswered));
  const silent = views.flatMap((view) => (hasAnswered(view) ? [] : [view]));
  const primaries = answers.filter(({ role }) => role === 'primary');
  const acting = rivals(primaries);
  if (acting.length > 0) {
    const sentence = `Split brain: ${listed(acting.map(leading(words)))} take writes as ${words.primary} of one cluster.`;
    return { state: 'split-brain', sentence, evidence: acting };
  }
  if (new Set(answers.map(({ cluster }) => cluster)).size > 1) {
    const told = listed(answers.map(({ node, cluster }) => `${node} (${cluster})`));
    const sentence = `These are servers of different clusters, by their identifiers: ${told}. Watch one cluster at a time.`;
    return { state: 'several-clusters', sentence, evidence: answers };
  }
  if (words.leaderless === true) return seenAlike(answers, silent);
  if (primaries.length > 1) return failOver(primaries, words);
  const [primary] = primaries;
  if (silent.length > 0) return silence(silent, primary, words);
  if (primary === undefined) return leaderless(answers, words);
  const strays = answers.filter(({ epoch }) => epoch !== null && epoch !== primary.epoch);
  if (strays.length > 0) {
    const sentence = `No agreement: ${leading(words)(primary)} is the ${words.primary}, but ${listed(strays.map(leading(words)))} did not follow it there.`;
    return { state: 'disagreement', sentence, evidence: [primary, ...strays] };
  }
  return agreed(primary, answers, words);
}

function leaderless(standbys: readonly Answer[], { standby }: Words): Finding {
  const led = standbys.filter(({ receives }) => receives).map(({ node }) => node);
  const elsewhere = `, and ${listed(led)} ${led.length === 1 ? 'follows' : 'follow'} a server that was not asked: name it, too`;
  const sentence = `Nobody leads: every server is a ${standby}${led.length === 0 ? '' : elsewhere}.`;
  return { state: 'no-primary', sentence, evidence: standbys };
}

function seenAlike(answers: readonly Answer[], silent: readonly Silence[]): Finding {
  const deaf = answers.flatMap(({ node, hears = {} }) =>
    Object.keys(hears).flatMap((other) => (hears[other] === false ? [[node, other]] : [])),
  );
  if (deaf.length > 0) {
    const sentence = `No agreement on who belongs to the cluster: ${listed(deaf.map(([node, other]) => `${node} does not see ${other}`))}.`;
    return { state: 'disagreement', sentence, evidence: answers };
  }
  if (silent.length === 0)
    return { state: 'one-truth', sentence: `One truth: all ${answers.length} nodes see one cluster.`, evidence: answers };
  const sentence = `Not known: ${listed(silent.map(({ node, silence: why }) => `${node} ${why}`))}; the others see one cluster.`;
  return { state: 'silence', sentence, evidence: silent };
}

function agreed(primary: Answer, answers: readonly Answer[], words: Words): Finding {
  const deaf = answers.filter(({ receives }) => !receives).map(({ node }) => node);
  const standbys = answers.length - 1 - deaf.length;
  const sentence = [
    `One truth: ${leading(words)(primary)} is the ${words.primary}`,
    ...(primary.heldBack === null ? [] : [`, but ${held[primary.heldBack]}`]),
    ...(standbys === 0 ? [] : [`; ${standbys} ${words.standby}${standbys === 1 ? ' agrees' : 's agree'}`]),
    ...(deaf.length === 0 ? [] : [`, but ${listed(deaf)} ${deaf.length === 1 ? 'follows' : 'follow'} nobody`]),
    '.',
  ].join('');
  return { state: 'one-truth', sentence, evidence: answers };
}
