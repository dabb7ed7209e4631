/** The bar under the stage: what can be done to the selected node, or to the chosen message. */
import type { JSX } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import type { NodeId } from '../../../src/base/core/index.ts';
import { nameOf, type RecordedMessage, type Recording, serversOf } from '../../../src/verdicts/report/index.ts';
import type { Fault, FaultAction } from '../../../src/verdicts/scenario/index.ts';
import { DELAY_MS, type Gesture, treasons } from '../model/gestures.ts';
import type { OperationButton } from '../model/lab-protocol.ts';
import { nodeName, oneWay, split } from '../model/story.ts';
import type { Commands } from './use-session.ts';

export interface NodeActionsProps {
  readonly node: NodeId;
  readonly recording: Recording;
  readonly down: boolean;
  readonly active: readonly Fault[];
  readonly operations: readonly OperationButton[];
  readonly commands: Commands;
}

const begin = (...faults: readonly FaultAction[]): Gesture => ({ kind: 'begin', faults });

/** The rarer faults, in groups. */
function moreFaults({ node, recording, active }: NodeActionsProps): { readonly [group: string]: readonly (readonly [string, Gesture])[] } {
  const name = nodeName(node);
  const shown = nameOf(recording, node);
  const others = serversOf(recording).filter((other) => other !== node);
  const isTreason = (fault: Fault): boolean => fault.fault === 'adversary' && fault.node === name;
  return {
    'Cut links': [
      [`Cut ${shown} off`, begin(...split([node], recording.servers))],
      [`Nobody hears ${shown}`, begin(...others.map((other) => oneWay(node, other)))],
      [`${shown} hears nobody`, begin(...others.map((other) => oneWay(other, node)))],
      ...others.map((other) => [`${nameOf(recording, other)} does not hear ${shown}`, begin(oneWay(node, other))] as const),
    ],
    'Play the traitor': active.some(isTreason)
      ? [['Stop lying', { kind: 'end', which: isTreason }]]
      : Object.entries(treasons).map(([behaviour, label]) => [label, begin({ fault: 'adversary', node: name, behaviour })] as const),
  };
}

/** A list of commands that opens above its button. */
function Menu({
  label,
  groups,
  act,
}: {
  readonly label: string;
  readonly groups: ReturnType<typeof moreFaults>;
  readonly act: Commands['act'];
}): JSX.Element {
  const menu = useRef<HTMLDivElement>(null);
  const choose = (gesture: Gesture): void => {
    menu.current?.hidePopover();
    act(gesture);
  };
  return (
    <>
      <button type="button" class="menu-button" popovertarget="more-faults">
        {label}
      </button>
      <div class="menu" id="more-faults" popover="auto" ref={menu}>
        {Object.entries(groups).map(([group, items]) => (
          <fieldset key={group}>
            <legend>{group}</legend>
            {items.map(([text, gesture]) => (
              <button type="button" key={text} onClick={() => choose(gesture)}>
                {text}
              </button>
            ))}
          </fieldset>
        ))}
      </div>
    </>
  );
}

export function NodeActions(props: NodeActionsProps): JSX.Element {
  const {
    node,
    recording,
    down,
    active,
    operations,
    commands: { act },
  } = props;
  const name = nodeName(node);
  const is =
    (kind: string) =>
    (fault: Fault): boolean =>
      fault.fault === kind && 'node' in fault && fault.node === name;
  const [killed, paused] = [active.some(is('kill')), active.some(is('pause'))];
  // A node whose own code failed is down without a fault of the story.
  const revive: Gesture = killed ? { kind: 'end', which: is('kill') } : begin({ fault: 'restart', node: name });
  return (
    <fieldset class="actions" aria-label={`Actions on ${nameOf(recording, node)}`}>
      <b class="amber">{nameOf(recording, node)}</b>
      {operations.map(({ label, ...operation }, i) => (
        <button
          type="button"
          key={i}
          class={i === 0 ? 'primary' : ''}
          onClick={() => act({ kind: 'ask', operation: { ...operation, node: name } })}
        >
          {label}
        </button>
      ))}
      <button type="button" onClick={() => act(down ? revive : begin({ fault: 'kill', node: name }))}>
        {down ? 'Restart' : 'Kill'}
      </button>
      <button type="button" onClick={() => act(paused ? { kind: 'end', which: is('pause') } : begin({ fault: 'pause', node: name }))}>
        {paused ? 'Resume' : 'Pause'}
      </button>
      <Menu label="More" groups={moreFaults(props)} act={act} />
      <button
        type="button"
        class="last"
        aria-disabled={active.length === 0}
        onClick={() => active.length > 0 && act({ kind: 'end', which: () => true })}
      >
        Restore all
      </button>
    </fieldset>
  );
}

const done = { drop: 'dropped', delay: 'delayed', rewrite: 'rewritten' } as const;

export function MessageActions({
  recording,
  message,
  atUs,
  commands,
}: {
  readonly recording: Recording;
  readonly message: RecordedMessage;
  readonly atUs: number;
  readonly commands: Commands;
}): JSX.Element {
  const bar = useRef<HTMLFieldSetElement>(null);
  // The keyboard goes on here, and returns to the selected node when the bar is gone.
  useLayoutEffect(() => {
    const element = bar.current;
    element?.querySelector('button')?.focus({ preventScroll: true });
    return () => {
      if (element?.contains(document.activeElement))
        document.querySelector<SVGElement>('.node[aria-pressed=true]')?.focus({ preventScroll: true });
    };
  }, []);
  const change = message.change !== undefined && message.change.atUs <= atUs ? message.change : undefined;
  const tamper = (action: 'drop' | 'delay' | 'rewrite') => (): void => commands.act({ kind: 'tamper', message, action });
  return (
    <fieldset class="actions" aria-label="Actions on the message" ref={bar}>
      <p class="message-text" aria-live="polite">
        <b>
          {nameOf(recording, message.from)} → {nameOf(recording, message.to)}
        </b>
        {change !== undefined && <span class="red">{done[change.action]}: </span>}
        <code>{change?.text ?? message.text}</code>
      </p>
      {change === undefined && (
        <button type="button" class="primary" onClick={tamper('drop')}>
          Drop
        </button>
      )}
      {change === undefined && (
        <button type="button" onClick={tamper('delay')}>
          Delay {DELAY_MS} ms
        </button>
      )}
      {(change === undefined || change.action === 'rewrite') && (
        <button type="button" key="rewrite" onClick={tamper('rewrite')}>
          {change === undefined ? 'Rewrite' : 'Another lie'}
        </button>
      )}
      <button type="button" class="last" onClick={() => commands.choose(null)}>
        Close
      </button>
    </fieldset>
  );
}
