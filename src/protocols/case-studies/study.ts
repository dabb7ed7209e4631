/** A case study or a failure pattern as data: its runs, and a story whose figures are computed from them. */
import type { NodeId } from '../../base/core/index.ts';
import type { ScriptedRun } from './scripted-run.ts';

/** A run on the simulator, with the node and the span of time that show it best. */
export interface ClusterPicture extends ScriptedRun {
  readonly kind: 'cluster';
  readonly selected: NodeId;
  readonly fromMs: number;
  /** The last moment that does not give the outcome away. */
  readonly pauseMs: number;
  readonly endMs: number;
  /** The diagram writes each new value beside its lane. */
  readonly showsValues?: boolean;
  /** The index of the operation that is to blame for a violation. */
  readonly offending?: number;
}

export interface MinedBlock {
  readonly id: string;
  readonly parent: string;
  readonly height: number;
  readonly miner: NodeId;
  readonly atUs: number;
  /** It is the large block, or descends from it. */
  readonly forked: boolean;
  /** The payments in it. */
  readonly memos: readonly string[];
}

export interface ChainPicture {
  readonly kind: 'chain';
  readonly blocks: readonly MinedBlock[];
  /** Each moment at which a node started or moved to another block, in order. */
  readonly tips: readonly { readonly node: NodeId; readonly atUs: number; readonly block: string; readonly version: string }[];
  readonly endUs: number;
}

export interface CurvePicture {
  readonly kind: 'curve';
  readonly members: number;
  /** The number of informed members after each round, from round 0. */
  readonly informed: readonly number[];
}

export type Picture = ClusterPicture | ChainPicture | CurvePicture;

/** One run of a study. In its texts, `**` encloses a figure that matters. */
export interface StudyRun {
  readonly role: 'failure' | 'fix';
  /** The design that ran. */
  readonly design: string;
  /** What came of it, in a few words. */
  readonly outcome: string;
  /** Whether the run did what its role says. */
  readonly shown: boolean;
  readonly story: readonly string[];
  readonly picture: Picture;
}

/** How `lightcone watch` notices a failure pattern. */
export interface Detection {
  readonly alert: string;
  /** What the watcher says about the nodes of the failure run. A test compares it with the real detector. */
  readonly sentence: string;
  /** When it fires, and what it cannot see. */
  readonly limits: string;
}

export interface Study {
  readonly name: string;
  readonly title: string;
  /** What the story rests on. Without a public source it is an illustration. */
  readonly basis: { readonly label: string; readonly note: string; readonly url?: string };
  readonly setup: string;
  /** A prediction to make before the runs. `answer` is computed from them, and is one of the choices. */
  readonly question: { readonly text: string; readonly choices: readonly string[]; readonly answer: string };
  /** The failure first, the fix last. */
  readonly runs: readonly StudyRun[];
  readonly detection?: Detection;
}

export const illustration = (note: string): Study['basis'] => ({ label: 'Illustration', note });

/** Whether the runs showed both the failure and the fix. */
export const isShown = ({ runs }: Study): boolean =>
  runs.every(({ shown }) => shown) && runs[0]?.role === 'failure' && runs.at(-1)?.role === 'fix';

export const withoutMarks = (text: string): string => text.replaceAll('**', '');

export const timeInWords = (us: number): string => (us < 1_000_000 ? `${Math.round(us / 1000)} ms` : `${(us / 1_000_000).toFixed(1)} s`);

export const grouped = (count: number): string => String(count).replace(/\B(?=(\d{3})+$)/g, ',');
