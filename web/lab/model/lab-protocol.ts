/** What the playground needs of a protocol besides its definition. Each file of `protocols` exports one as its default. */
import type { NodeId, Value } from '../../../src/base/core/index.ts';
import { operationNames, type ProtocolDefinition, type Settings } from '../../../src/simulator/index.ts';
import type { Recording } from '../../../src/verdicts/report/index.ts';
import type { ScriptedOperation } from '../../../src/verdicts/scenario/index.ts';
import type { LegendWords } from '../../shared/caption.ts';
import type { Harm } from './harm.ts';
import type { Story } from './story.ts';

/** A setting that the user may change. A shared run can have no other values than these. */
export interface Control {
  readonly setting: string;
  readonly label: string;
  /** False and true make a switch. */
  readonly choices: readonly Value[];
  /** Another setting, whose value this one cannot exceed. */
  readonly atMost?: string;
}

export type OperationButton = Omit<ScriptedOperation, 'atMs' | 'node'> & { readonly label: string };

/** A button that does what the hint suggests: it changes the opening run, and goes to the moment that shows the result. */
export interface Experiment {
  readonly label: string;
  change(opening: Story): Partial<Story>;
  readonly atMs: number;
}

export interface LabProtocol {
  readonly definition: ProtocolDefinition;
  /** The numbers of servers that the user may choose. */
  readonly sizes: readonly number[];
  /** Settings that suit links of 55 to 90 ms, on which flight is visible. */
  readonly settings: Settings;
  readonly controls: readonly Control[];
  /** The operations that a node offers. `next` is a number that no earlier operation has as its value. */
  operations(next: number): readonly OperationButton[];
  /** The least and the most time that a link takes. The default is 55 to 90 ms. */
  readonly linkUs?: readonly [minUs: number, maxUs: number];
  /** The file of a user's protocol, by which commands name it. */
  readonly path?: string;
  /** The command line does not have this protocol, so only the lab can repeat an exported run. */
  readonly onlyInLab?: boolean;
  /** It has neither invariants nor a model, so no run can pass. */
  readonly hasNoRules?: boolean;
  /** What pictures call the servers, in at most six characters. Stories keep `n1`, `n2` and so on. */
  readonly names?: readonly string[];
  /** Whether two servers talk to each other. Pictures leave out the other links. By default all do. */
  readonly isLinked?: (a: NodeId, b: NodeId) => boolean;
  /** The speed at which the playground starts. The default is a tenth of real time. */
  readonly speed?: 0.33 | 1;
  /** The scale of the diagram. */
  readonly usPerPixel: number;
  readonly legend: LegendWords;
  /** One line on how to read the stage. */
  readonly hint: string;
  readonly experiment?: Experiment;
  /** Finds the first harm in a run that breaks none of the protocol's rules. */
  readonly harm?: (recording: Recording) => Harm | undefined;
  /** The headings of a long menu of bugs. */
  readonly mutantGroups?: { readonly [heading: string]: readonly { readonly id: string }[] };
  /** A node's new state says more than the operation that caused it. */
  readonly captionsByState?: boolean;
  /** The run with which the playground opens, in the middle of its story. */
  readonly opening: Partial<Omit<Story, 'protocol'>> & { readonly atMs: number; readonly selected: NodeId };
}

export const readAndWrite = (next: number): readonly OperationButton[] => [
  { label: `Write x = ${next}`, f: 'write', value: next },
  { label: 'Read', f: 'read' },
];

/** A button for each action of the protocol, with made-up arguments. */
function actionButtons(definition: ProtocolDefinition): LabProtocol['operations'] {
  const subject = definition.subject();
  if (subject.actions === undefined) return readAndWrite;
  return (next) =>
    operationNames(subject).map((f) => {
      const { key, value } = subject.actions?.[f]?.takes ?? {};
      return {
        label: `${f.charAt(0).toUpperCase()}${f.slice(1)}${value === undefined ? '' : ` ${next}`}`,
        f,
        ...(key && { key: key === 'number' ? 0 : 'x' }),
        ...(value && { value: value === 'number' ? next : String(next) }),
      };
    });
}

/** Any protocol can be played with. `parts` replaces the defaults. */
export function labProtocol(definition: ProtocolDefinition, parts: Partial<Omit<LabProtocol, 'definition'>> = {}): LabProtocol {
  return {
    definition,
    sizes: [3, 4, 5, 7],
    settings: {},
    controls: [],
    operations: actionButtons(definition),
    legend: { settled: 'committed', unsettled: 'not committed', routine: 'bookkeeping' },
    usPerPixel: 2900,
    hint: '',
    opening: { atMs: 0, selected: 1 },
    ...parts,
  };
}
