/** The controls that apply to the whole run: its settings and its mutant, undo, and sharing. */
import type { JSX } from 'preact';
import type { Value } from '../../../src/base/core/index.ts';
import type { Settings } from '../../../src/simulator/index.ts';
import { shellWord } from '../../../src/verdicts/report/index.ts';
import { OpenButton, saveFile } from '../../shared/files.tsx';
import { resized } from '../model/gestures.ts';
import type { Control } from '../model/lab-protocol.ts';
import { fragmentOf, MOST_LINK_CHARACTERS } from '../model/sharing.ts';
import { exportOf, MOST_STEPS } from '../model/story.ts';
import type { Session } from './use-session.ts';

export interface Notice {
  readonly text: string;
  /** Something to copy. */
  readonly code?: string;
  readonly isError?: boolean;
}

type Props = Pick<Session, 'protocol' | 'story' | 'run' | 'canUndo' | 'commands'>;

function Setting({
  control: { label, choices },
  value,
  set,
}: {
  readonly control: Control;
  readonly value: Value | undefined;
  readonly set: (value: Value) => void;
}): JSX.Element {
  if (typeof choices[0] === 'boolean')
    return (
      <label class="switch">
        <input type="checkbox" checked={value === true} onChange={(event) => set(event.currentTarget.checked)} />
        {label}
      </label>
    );
  return (
    <label class="choice">
      {label}
      <select
        aria-label={label}
        value={choices.indexOf(value ?? null)}
        onChange={(event) => set(choices[Number(event.currentTarget.value)] as Value)}
      >
        {choices.map((choice, i) => (
          <option key={i} value={i}>
            {String(choice)}
          </option>
        ))}
      </select>
    </label>
  );
}

/** A control without the choices that exceed its bound. The protocol treats a larger value as the bound. */
function withinBound(control: Control, values: Settings): { readonly control: Control; readonly value: Value | undefined } {
  const value = values[control.setting];
  if (control.atMost === undefined) return { control, value };
  const most = Number(values[control.atMost]);
  return {
    control: { ...control, choices: control.choices.filter((choice) => Number(choice) <= most) },
    value: Math.min(most, Number(value)),
  };
}

export function Setup({ protocol, story, run, commands: { retell } }: Props): JSX.Element {
  const { definition, controls, sizes, mutantGroups } = protocol;
  const { mutant, ...correct } = story;
  const values = { ...definition.defaultSettings, ...run.plan.settings };
  const mutants = definition.mutants.filter(({ id, harmless }) => harmless === undefined || id === mutant);
  const options = (bugs: typeof mutants): JSX.Element[] =>
    bugs.map(({ id, about }) => (
      <option key={id} value={id} title={about}>
        Bug: {id}
      </option>
    ));
  return (
    <fieldset class="setup" aria-label="Settings of the run">
      <Setting
        control={{ setting: '', label: 'Nodes', choices: sizes }}
        value={story.nodes}
        set={(nodes) => retell(resized(story, Number(nodes)))}
      />
      {controls.map((control) => (
        <Setting
          key={control.setting}
          {...withinBound(control, values)}
          set={(value) => retell({ ...story, settings: { ...story.settings, [control.setting]: value } })}
        />
      ))}
      {mutants.length > 0 && (
        <select
          class={mutant === undefined ? 'mutant' : 'mutant red'}
          aria-label="Mutant"
          value={mutant ?? ''}
          onChange={({ currentTarget: { value } }) => retell(value === '' ? correct : { ...correct, mutant: value })}
        >
          <option value="">Without bugs</option>
          {mutantGroups === undefined
            ? options(mutants)
            : Object.entries(mutantGroups).map(([heading, group]) => (
                <optgroup key={heading} label={heading}>
                  {options(mutants.filter(({ id }) => group.some((each) => each.id === id)))}
                </optgroup>
              ))}
        </select>
      )}
    </fieldset>
  );
}

async function share({ commands }: Props): Promise<Notice> {
  const fragment = fragmentOf(commands.scene());
  if (fragment.length > MOST_LINK_CHARACTERS) return { text: 'This run is too long for a link. Export it instead.', isError: true };
  history.replaceState(null, '', `#${fragment}`);
  try {
    await navigator.clipboard.writeText(location.href);
    return { text: 'Copied a link to this moment of the run.' };
  } catch {
    return { text: 'The address bar now has a link to this moment of the run. Copy it from there.' };
  }
}

function download({ protocol: { path, onlyInLab }, story, run, commands }: Props): Notice {
  if (run.result.steps >= MOST_STEPS)
    return { text: `This run was cut short after ${MOST_STEPS} steps, so a replay would differ. Share a link instead.`, isError: true };
  const name = `${story.protocol.replace(/[^\w-]/g, '-')}.replay.json`;
  saveFile(name, `${JSON.stringify(exportOf(commands.scene(), run), null, 2)}\n`);
  if (onlyInLab === true) return { text: `Exported run ${run.result.hash}. Only the lab has this protocol: Open loads the run again.` };
  return {
    text: `Exported run ${run.result.hash}. To repeat it:`,
    code: `npx lightcone simulate ${path === undefined ? story.protocol : shellWord(path)} --scenario ${name}`,
  };
}

export function RunButtons(
  props: Props & { readonly notify: (notice: Notice) => void; readonly onFile: (file: File) => void },
): JSX.Element {
  const { canUndo, commands, notify, onFile } = props;
  return (
    <div class="run-buttons">
      <button type="button" aria-disabled={!canUndo} onClick={commands.undo}>
        Undo
      </button>
      <button type="button" onClick={() => void share(props).then(notify)}>
        Share
      </button>
      <button type="button" onClick={() => notify(download(props))}>
        Export
      </button>
      <OpenButton label="Open" onFile={onFile} />
    </div>
  );
}
