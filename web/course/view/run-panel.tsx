/** A run in pictures: the ring of nodes with room for notes beside it, the space-time diagram and the scrubber. */
import type { ComponentChildren, JSX } from 'preact';
import { useMemo, useState } from 'preact/hooks';
import type { NodeId } from '../../../src/base/core/index.ts';
import { lightCone, nameOf } from '../../../src/verdicts/report/index.ts';
import { captioned } from '../../lab/model/findings.ts';
import { fragmentOf } from '../../lab/model/sharing.ts';
import { addressOf } from '../../lab/view/tabs.tsx';
import { beliefOf, truthOf } from '../../shared/caption.ts';
import { classes } from '../../shared/drawing.ts';
import type { Playhead } from '../../shared/hooks.ts';
import { Lazy } from '../../shared/lazy.tsx';
import { Scrubber } from '../../shared/scrubber.tsx';
import { SpaceTime } from '../../shared/space-time.tsx';
import { Stage } from '../../shared/stage.tsx';
import type { Variant } from '../model/lesson.ts';
import { type Clip, markedAt } from '../model/runs.ts';
import { Logs } from './logs.tsx';
import { Prose } from './parts.tsx';

export interface RunPanelProps {
  readonly clip: Clip;
  readonly playhead: Playhead;
  /** The last time that the scrubber shows. The default is the end of the clip. */
  readonly untilUs?: number;
  /** Stands beside the ring. The default is what the selected node believes, and what it cannot know. */
  readonly children?: ComponentChildren;
}

/** Fewer messages than this are drawn with stronger lines. */
const FEW_MESSAGES = 70;

export function RunPanel({ clip, playhead, untilUs = clip.endUs, children }: RunPanelProps): JSX.Element {
  const { recording } = clip.run;
  const [picked, pick] = useState<NodeId | null>(null);
  const selected = picked !== null && picked <= recording.servers ? picked : clip.selected;
  const { atUs } = playhead;
  const viewpoint = { recording, atUs, selected, cone: lightCone(recording, selected, atUs) };
  const told = useMemo(() => captioned(clip.protocol, recording), [recording]);
  const fromUs = atUs < clip.fromUs ? 0 : clip.fromUs;
  const range = useMemo(() => [fromUs, clip.endUs + (clip.endUs - fromUs) * 0.085] as const, [fromUs, clip.endUs]);
  const diagram = (
    <SpaceTime
      recording={recording}
      atUs={atUs}
      selected={selected}
      range={range}
      hideFuture
      showsValues={clip.showsValues ?? false}
      marked={markedAt(clip, atUs)}
      label={`Space-time diagram with the past light cone of ${nameOf(recording, selected)}`}
    />
  );
  return (
    <section class={classes('panel picture', recording.messages.length < FEW_MESSAGES && 'sparse')} aria-label="The run">
      <div class="picture-top">
        <Stage {...viewpoint} isLinked={clip.protocol.isLinked} onSelect={pick} />
        {children || (
          <div class="beside">
            <h2 class="eyebrow">Belief and truth</h2>
            <p class="belief amber">
              <Prose text={beliefOf(viewpoint)} />
            </p>
            <p class="belief">{truthOf({ ...viewpoint, recording: told })}</p>
            <p class="soft">Click a node to see what can have reached it.</p>
          </div>
        )}
      </div>
      {clip.showsLogs === true && <Logs {...viewpoint} />}
      {clip.chart === undefined ? (
        diagram
      ) : (
        <Lazy load={clip.chart}>
          {({ default: Chart }) => (
            <Chart {...viewpoint} endUs={clip.endUs}>
              {diagram}
            </Chart>
          )}
        </Lazy>
      )}
      <Scrubber recording={recording} playhead={playhead} endUs={untilUs} hideLater />
    </section>
  );
}

export interface VariantsProps {
  readonly title?: string;
  readonly variants: readonly Variant[];
  readonly shown: number;
  readonly onShow: (index: number) => void;
}

export function Variants({ title = 'What a different rule changes', variants, shown, onShow }: VariantsProps): JSX.Element {
  return (
    <div class="beside">
      <h2 class="eyebrow">{title}</h2>
      {variants.map(({ rule, result, detail, verdict }, i) => (
        <button type="button" key={rule} class="variant" aria-pressed={i === shown} onClick={() => onShow(i)}>
          <span class="soft">{rule}</span>
          <span>
            <span class="result">{result}</span> <span class="soft">{detail}</span>
          </span>
          <span class={`verdict ${verdict.verdict}`}>{verdict.text}</span>
        </button>
      ))}
    </div>
  );
}

/** Opens the very same run in the playground, at this moment. */
export function TakeOver({ clip: { story, selected }, atUs }: { readonly clip: Clip; readonly atUs: number }): JSX.Element {
  return (
    <a class="button primary" href={addressOf(fragmentOf({ story, atUs, selected }))}>
      Take over in the playground
    </a>
  );
}
