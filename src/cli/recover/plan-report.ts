/** The plan as `lightcone recover` prints it: the sides, the proposal with its reasons, the steps, and the command that applies them. */
import {
  type Assessment,
  adviseInherit,
  amountOf,
  doubtAbout,
  fingerprintOf,
  type HostCommands,
  movedBy,
  planOf,
  printable,
  proposalOf,
  type RecoverableCluster,
  type Side,
  type Situation,
  stepsOf,
  undoOf,
} from '../../production/recover/index.ts';
import type { WatchedSystem } from '../../production/watch/index.ts';
import { shellWord } from '../../verdicts/report/index.ts';
import type { Arguments } from '../shell/arguments.ts';
import type { Section } from '../shell/sections.ts';
import { withoutPassword } from './cluster-options.ts';
import { obstaclesOf } from './obstacles.ts';

/** The options that the command of `--apply` needs too. */
const CARRIED: readonly string[] = ['hosts', 'folder', 'accept-restart', 'timeout', 'wait', 'tls-ca', 'tls-cert', 'tls-key'];

export function applyCommand(args: Arguments, keep: string, fingerprint: string | null): string {
  const carried = CARRIED.flatMap((name) => (args.has(name) ? [`--${name}`, args.text(name) as string] : []));
  const flags = ['tls', 'have-copy', 'same-cluster', 'manual-roles', 'replan'].filter((name) => args.has(name)).map((name) => `--${name}`);
  const expect = fingerprint === null ? [] : ['--expect', fingerprint];
  const words = [...args.positionals.map(withoutPassword), ...carried, ...flags, '--apply', '--keep', keep, ...expect];
  return `npx lightcone recover ${words.map(shellWord).join(' ')}`;
}

function forkLines({ sides }: Situation, { words, position }: WatchedSystem): readonly string[] {
  return sides.flatMap((side, i) =>
    sides.slice(i + 1).map((other) => {
      const fork = side.forks[other.node] ?? null;
      const where = fork === null ? 'an unknown position' : `${words.positionName ?? 'position'} ${position(fork.position)}`;
      return `${side.node} and ${other.node} forked at ${where}.`;
    }),
  );
}

export function dataLine(side: Side, sides: readonly Side[]): string {
  const doubt = doubtAbout(side, sides);
  const warning = doubt === null ? '' : ` It MAY HAVE LOST DATA: it ${doubt}.`;
  return `${side.node} holds ${amountOf(side)}. Latest write: ${side.data?.latestWrite ?? 'unknown'}.${warning}`;
}

export function sidesSection(situation: Situation, system: WatchedSystem): Section {
  const { words, position, unit } = system;
  const row = (side: Side): readonly string[] => [
    side.node,
    system.needsMajority ? 'voter' : words[side.leads ? 'primary' : 'standby'],
    String(side.epoch ?? 'not known'),
    position(side.received ?? side.position),
    movedBy(side) === null ? 'not known' : `${movedBy(side)?.toLocaleString('en')} ${unit}`,
    side.followers.join(' ') || 'none',
  ];
  const head = ['side', 'role', words.epoch, 'position', 'since the fork', 'followers'];
  const lines = [...forkLines(situation, system), ...situation.sides.map((side) => dataLine(side, situation.sides))];
  return { title: 'Sides', table: { head, rows: situation.sides.map(row) }, lines };
}

export const evidenceLines = ({ evidence }: Situation): readonly string[] => evidence.map(({ node, reason }) => `${node} ${reason}.`);

export const undoInWords = (undo: string): string =>
  undo === 'irreversible' ? 'IRREVERSIBLE' : undo === 'unneeded' ? 'Needs no undo' : `Undo: ${undo}`;

const capitalised = (text: string): string => printable(`${text.charAt(0).toUpperCase()}${text.slice(1)}.`);

export interface PlanReport {
  readonly headline: string;
  readonly sections: readonly Section[];
  readonly command: string;
  readonly json: unknown;
}

export function planReport(cluster: RecoverableCluster, assessment: Assessment, hosts: HostCommands, args: Arguments): PlanReport {
  const { sides, evidence } = assessment;
  const proposal = proposalOf(assessment);
  const bySize = sides.filter(({ leads }) => leads).sort((a, b) => (b.data?.amount ?? 0) - (a.data?.amount ?? 0));
  const keep = args.text('keep') ?? proposal ?? (bySize.find((side) => doubtAbout(side, sides) === null) ?? bySize[0])?.node ?? '';
  const noProposal = evidence.length === 0 ? 'nothing tells the sides apart' : `${evidence[0]?.node} may have lost data`;
  const steps = stepsOf(cluster, planOf(cluster.system.name, cluster.nodes, assessment, keep));
  const obstacles = obstaclesOf(assessment, keep, args);
  const fingerprint = fingerprintOf(assessment);
  const isSuspect = !args.has('keep') && sides.some((side) => side.node === keep && doubtAbout(side, sides) !== null);
  const command = applyCommand(args, isSuspect ? 'NODE' : keep, fingerprint);
  const unknown = Object.keys(hosts).filter((node) => !cluster.nodes.includes(node));
  const notes = [
    ...assessment.notes,
    ...(sides.length > 2 ? ['each losing side is compared with the winner only, so their saved writes may conflict with each other'] : []),
    ...adviseInherit(hosts, cluster.nodes),
    ...unknown.map((node) => `the commands of ${node} are not used, because no address names that server`),
    ...(args.positionals.some((address) => address !== withoutPassword(address)) ? ['the command below leaves out your passwords'] : []),
  ];
  const optional = (title: string, lines: readonly string[]): Section[] =>
    lines.length === 0 ? [] : [{ title, lines: lines.map(capitalised) }];
  return {
    headline: `Split brain with ${sides.length} sides. Nothing was changed.`,
    sections: [
      sidesSection(assessment, cluster.system),
      {
        title: proposal === null ? `No proposal: ${noProposal}` : `Proposal: keep ${proposal}`,
        lines: [...evidenceLines(assessment), 'Find out which side your clients use, and choose with --keep.'],
      },
      { title: `Steps if ${keep} is kept`, lines: steps.map((step, i) => `${i + 1}. ${step.title}. ${undoInWords(undoOf(step))}.`) },
      ...optional('Notes', notes),
      ...optional('Correct this before --apply', obstacles),
    ],
    command: `To apply:\n  ${command}`,
    json: {
      system: cluster.system.name,
      fingerprint,
      sides: sides.map((side) => ({ ...side, movedBy: movedBy(side), doubt: doubtAbout(side, sides) })),
      proposal,
      evidence,
      keep,
      steps: steps.map((step) => ({ id: step.id, title: step.title, undo: undoOf(step) })),
      notes,
      obstacles,
      command,
    },
  };
}
