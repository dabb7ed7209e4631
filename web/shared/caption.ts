/** A moment in words: what a node believes, the most important fact outside its light cone, and the verdict so far. */
import type { NodeId } from '../../src/base/core/index.ts';
import {
  electionsOf,
  faultsAt,
  liarsBy,
  NO_NEWS,
  type NodeState,
  nameOf,
  type RecordedViolation,
  type Recording,
  serversOf,
  stateAt,
} from '../../src/verdicts/report/index.ts';
import { duration } from './drawing.ts';

/** A moment of a run, as one node can know it. */
export interface Viewpoint {
  readonly recording: Recording;
  readonly atUs: number;
  readonly selected: NodeId;
  readonly cone: readonly number[];
}

/** What the looks of entries mean for a protocol. A look without a word is left out. */
export interface LegendWords {
  readonly settled?: string;
  readonly unsettled?: string;
  readonly routine?: string;
  /** What the colours stand for. */
  readonly hues?: string;
}

const gist = ({ role, epoch, value, entries = [] }: NodeState): string =>
  [role, epoch, value, ...entries.map(({ id, settled }) => `${id} ${settled}`)].join('\n');

/** Whether two states look the same. */
export const looksSame = (known: (NodeState & { readonly down?: boolean }) | null, truth: typeof known): boolean =>
  known === truth || (known !== null && truth !== null && known.down === truth.down && gist(known) === gist(truth));

export function beliefOf({ recording, atUs, selected }: Viewpoint): string {
  const name = nameOf(recording, selected);
  const { down, belief, leads, leader, value } = stateAt(recording, selected, atUs) ?? { atUs };
  if (down === true) return `${name} is down.`;
  if (belief !== undefined) return `${name} ${belief}.`;
  if (leads === true) return `${name} believes it leads.`;
  if (leader !== undefined) return leader === 0 ? `${name} knows of no leader.` : `${name} believes ${nameOf(recording, leader)} leads.`;
  return value === undefined ? `${name} knows only what has reached it.` : `${name} has ${value}.`;
}

const elections = new WeakMap<Recording, ReturnType<typeof electionsOf>>();

/** The newest election or completed write that the node cannot know of. */
function hiddenEvent({ recording, atUs, selected, cone }: Viewpoint): string | null {
  const isHidden = (node: NodeId, us: number): boolean => us <= atUs && us > (cone[node - 1] as number);
  const { epoch: ownEpoch = 0, leader } = stateAt(recording, selected, atUs) ?? {};
  // A node needs no message to know the first leader, or one that follows from the number of a view.
  const isNews = (node: NodeId, us: number): boolean => us > 0 && node !== leader && isHidden(node, us);
  if (!elections.has(recording)) elections.set(recording, electionsOf(recording));
  const won = elections
    .get(recording)
    ?.findLast(({ node, atUs: us, epoch }) => isNews(node, us) && epoch >= ownEpoch && stateAt(recording, node, atUs)?.leads === true);
  if (won !== undefined) return `${nameOf(recording, won.node)} took the lead ${duration(atUs - won.atUs)} ago`;
  // A client that asks all servers tells them of its operation itself.
  const heardFromClient = (node: NodeId, sinceUs: number): boolean =>
    recording.nodes.some(({ home }, i) => i >= recording.servers && (home === 0 || home === node) && (cone[i] as number) >= sinceUs);
  const done = recording.operations.findLast(
    ({ node, reads, outcome, startUs, endUs }) =>
      !reads && outcome === 'ok' && (endUs as number) <= atUs && node !== 0 && isHidden(node, startUs) && !heardFromClient(node, startUs),
  );
  if (done === undefined) return null;
  return `${nameOf(recording, done.node)} confirmed “${done.text}”`;
}

export function truthOf(viewpoint: Viewpoint): string {
  const { recording, atUs, selected, cone } = viewpoint;
  const name = (node: NodeId): string => nameOf(recording, node);
  if (stateAt(recording, selected, atUs)?.down === true) return 'Only its disk remembers anything.';
  const faults = faultsAt(recording, atUs);
  if (faults.some(({ kind, node }) => kind === 'pause' && node === selected))
    return 'It is paused, and will not notice that time has passed.';
  const event = hiddenEvent(viewpoint);
  if (event !== null) return `${event}, and ${name(selected)} cannot know.`;
  const others = serversOf(recording).filter((node) => node !== selected);
  const dead = others.find((node) => stateAt(recording, node, atUs)?.down === true);
  if (dead !== undefined) return `${name(dead)} is down, which looks the same as slow.`;
  const liar = liarsBy(recording, atUs).find((node) => node !== selected);
  if (liar !== undefined) return `${name(liar)} is a traitor, and a lie looks like any other message.`;
  const paused = faults.find(({ kind }) => kind === 'pause');
  if (paused !== undefined) return `${name(paused.node)} is paused, which looks the same as dead.`;
  for (const node of others) {
    const { value, belief = `now has ${value}` } = stateAt(recording, node, atUs) ?? {};
    const isNew = value !== stateAt(recording, node, Math.max(0, cone[node - 1] as number))?.value;
    if (value !== undefined && isNew && value !== stateAt(recording, selected, atUs)?.value)
      return `${name(node)} ${belief}, and ${name(selected)} cannot know.`;
  }
  const [oldest] = others.sort((a, b) => (cone[a - 1] as number) - (cone[b - 1] as number));
  if (oldest === undefined) return 'It is alone, so it knows everything.';
  const newsUs = cone[oldest - 1] as number;
  return newsUs === NO_NEWS ? `No news of ${name(oldest)} has arrived.` : `The news of ${name(oldest)} is ${duration(atUs - newsUs)} old.`;
}

export interface Verdict {
  readonly verdict: 'pass' | 'violation' | 'unknown';
  readonly text: string;
  readonly violation: RecordedViolation | null;
}

/**
 * The verdict on the run up to this time. It names all broken rules in order, so it begins with the one that `simulate` reports.
 * `isUndecided`: the simulator gave no verdict on the run up to here.
 */
export function verdictAt(recording: Recording, atUs: number, isUndecided = false): Verdict {
  const broken = recording.violations.filter((each) => each.atUs <= atUs);
  const violation = broken.at(-1) ?? null;
  const rules = [...new Set(broken.map(({ invariant }) => invariant))].join(', ');
  if (violation !== null) return { verdict: 'violation', text: `Broken: ${rules}`, violation };
  const liars = liarsBy(recording, atUs).length;
  const { toleratedLiars } = recording;
  if (liars > toleratedLiars) return { verdict: 'unknown', text: `No promise: ${liars} lied, ${toleratedLiars} may`, violation };
  if (!recording.operations.some(({ outcome }) => outcome === 'ok')) return { verdict: 'unknown', text: 'Nothing was tested', violation };
  return isUndecided ? { verdict: 'unknown', text: 'Not decided', violation } : { verdict: 'pass', text: 'No rule broken', violation };
}

/** The message of a violation as a sentence, without the name of its invariant. The name of a node keeps its case. */
export function contradictionOf(
  { invariant, message }: Pick<RecordedViolation, 'invariant' | 'message'>,
  { nodes }: Pick<Recording, 'nodes'>,
): string {
  const text = message.startsWith(`${invariant}: `) ? message.slice(invariant.length + 2) : message;
  const beginsWithName = nodes.some(({ name }) => text.startsWith(`${name} `));
  const sentence = /^[a-z]+ /.test(text) && !beginsWithName ? text.charAt(0).toUpperCase() + text.slice(1) : text;
  return sentence.endsWith('.') ? sentence : `${sentence}.`;
}

/** Splits a message of several lines, such as the diff of `deepEqual`, into a headline and the lines that have to keep their form. */
export function splitHeadline(message: string): { readonly headline: string; readonly details: string | null } {
  const [headline = '', ...rest] = message.split('\n');
  const details = rest.join('\n').replace(/^\n+|\.$/g, '');
  return { headline, details: details === '' ? null : details };
}
