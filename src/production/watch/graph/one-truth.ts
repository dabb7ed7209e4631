/** The verdict on a cluster: its worst problem, or the evidence that it is healthy. */

import type { Trouble } from '../polling/observation.ts';
import type { View } from '../polling/view.ts';
import { postgresWords } from '../systems/postgres/words.ts';
import { listed, type Words } from '../systems/words.ts';
import { holdsData, isAnswering, type ReplicationGraph, replicationGraph } from './graph.ts';
import { problemsOf, withEpoch } from './problems.ts';
import { type Problem, type State, stateOfTrouble, worstFirst } from './state.ts';

export interface Finding {
  readonly state: State;
  /** One line for people. It stays the same while no server changes its belief. */
  readonly sentence: string;
  /** The views that led to this result. */
  readonly evidence: readonly View[];
  /** Every problem in the replication graph, the worst first. Absent in recordings of earlier releases. */
  readonly problems?: readonly Problem[];
}

function healthySentence({ servers, shards }: ReplicationGraph, words: Words): string {
  const holders = servers.filter(isAnswering).filter(holdsData);
  if (words.leaderless === true) return `One truth: all ${holders.length} nodes see one cluster.`;
  const primary = holders.find(({ role }) => role === 'primary');
  const leads =
    shards.length === 1 && primary !== undefined
      ? `${withEpoch(primary.view, words)} is the ${words.primary}`
      : `each of ${shards.length} shards has one ${words.primary}`;
  const standbys = holders.length - shards.length;
  return `One truth: ${leads}${standbys === 0 ? '' : `; ${standbys} ${standbys === 1 ? `${words.standby} agrees` : `${words.standbys ?? `${words.standby}s`} agree`}`}.`;
}

/** What the verdict does not cover. */
function reservations({ unconfigured, notCompared }: ReplicationGraph): string {
  const members = unconfigured.map(({ name, address }) => address ?? name);
  const skipped = [...new Set(notCompared.map(({ what, reason }) => `Some servers were not compared by their ${what}: ${reason}.`))];
  return [...(members.length === 0 ? [] : [`Not watched: ${listed(members)}.`]), ...skipped].map((sentence) => ` ${sentence}`).join('');
}

const viewsOf = (views: readonly View[], nodes: readonly string[]): readonly View[] => views.filter(({ node }) => nodes.includes(node));

/** Judges a replication graph. */
export function findingOf(graph: ReplicationGraph, words: Words, needsMajority: boolean): Finding {
  const views = graph.servers.map(({ view }) => view);
  if (views.length === 0) return { state: 'no-primary', sentence: 'Nobody leads: there is no server to ask.', evidence: [], problems: [] };
  const problems = problemsOf(graph, words, needsMajority);
  const [worst] = problems;
  if (worst === undefined)
    return { state: 'one-truth', sentence: healthySentence(graph, words) + reservations(graph), evidence: views, problems };
  const alike = problems.filter(({ state }) => state === worst.state);
  const nodes = alike.flatMap((problem) => problem.nodes);
  return { state: worst.state, sentence: alike.map(({ sentence }) => sentence).join(' '), evidence: viewsOf(views, nodes), problems };
}

/** The finding, made worse by what detectors found outside the graph. So a cluster with a trouble is never called healthy. */
export function withTroubles(finding: Finding, troubles: readonly Trouble[], views: readonly View[]): Finding {
  const isFromGraph = ({ sentence }: Trouble): boolean => finding.problems?.some((problem) => problem.sentence === sentence) === true;
  const [worst] = troubles
    .filter((trouble) => !isFromGraph(trouble))
    .map((trouble) => ({ state: stateOfTrouble(trouble), trouble }))
    .sort(worstFirst);
  if (worst === undefined || worstFirst(finding, worst) <= 0) return finding;
  return { ...finding, state: worst.state, sentence: worst.trouble.sentence, evidence: viewsOf(views, worst.trouble.nodes) };
}

/** Compares the views of all servers, taken at the same time. `needsMajority`: whether a write needs a majority of the voters. */
export const findTruth = (views: readonly View[], words: Words = postgresWords, needsMajority = false): Finding =>
  findingOf(replicationGraph(views), words, needsMajority);

/** One sentence for each fence or pause of a recovery that is in force, with the ways to end it. */
export const recoveryLeftovers = ({ servers }: ReplicationGraph): readonly string[] =>
  servers
    .filter(isAnswering)
    .flatMap(({ node, view }) => (view.faults ?? []).flatMap(({ isLeftover, reason }) => (isLeftover ? [`${node} ${reason}.`] : [])));
