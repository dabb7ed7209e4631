/** The controls of the playhead: play, step from message to message, and a track with the moments of the run. */
import type { ComponentChildren, JSX } from 'preact';
import { useMemo } from 'preact/hooks';
import { deliveredBy, type Recording } from '../../src/verdicts/report/index.ts';
import { duration } from './drawing.ts';
import { type Playhead, useSize } from './hooks.ts';
import { momentsOf, withRoom } from './moments.ts';
import './scrubber.css';

/** A run without messages is stepped through by the starts and ends of its operations and faults. */
function stepByOperation({ operations, faults, endUs }: Recording, { atUs, seek }: Playhead, direction: 1 | -1): void {
  const times = [...operations, ...faults].flatMap((each) => [each.startUs, each.endUs ?? each.startUs]).sort((a, b) => a - b);
  seek(direction > 0 ? (times.find((us) => us > atUs) ?? endUs) : (times.findLast((us) => us < atUs) ?? 0));
}

/** Moves the playhead to the next delivery of a message (1), or to the one before (-1). */
export function step(recording: Recording, playhead: Playhead, direction: 1 | -1): void {
  let position = direction > 0 ? deliveredBy(recording, playhead.atUs) : deliveredBy(recording, playhead.atUs - 1) - 1;
  const messageAt = (at: number) => recording.messages[recording.deliveries[at] ?? -1];
  // A service's messages without text only keep a connection going.
  while (messageAt(position)?.text === '') position += direction;
  const message = messageAt(position);
  playhead.play(false);
  if (recording.deliveries.length === 0) stepByOperation(recording, playhead, direction);
  else playhead.seek(message?.deliveredUs ?? (direction > 0 ? recording.endUs : 0));
}

export function togglePlay({ atUs, playing, play, seek }: Playhead, endUs: number): void {
  if (!playing && atUs >= endUs) seek(0);
  play(!playing);
}

export interface ScrubberProps {
  readonly recording: Recording;
  readonly playhead: Playhead;
  /** The last time that the playhead reaches. */
  readonly endUs: number;
  /** Leaves out the moments after `endUs`. By default they stand at the end of the track. */
  readonly hideLater?: boolean;
  readonly children?: ComponentChildren;
}

const icon = (path: string): JSX.Element => (
  <svg viewBox="0 0 16 16" aria-hidden="true">
    <path d={path} />
  </svg>
);

export function Scrubber({ recording, playhead, endUs, hideLater = false, children }: ScrubberProps): JSX.Element {
  const { atUs, playing, seek } = playhead;
  const [track, size] = useSize();
  const width = size?.width ?? 0;
  const stepMs = endUs < 1_000_000 ? 1 : 10;
  const moments = useMemo(() => {
    const x = (us: number): number => (Math.min(us, endUs) / endUs) * width;
    const shown = momentsOf(recording).filter((moment) => !hideLater || moment.atUs <= endUs);
    return (
      <div aria-hidden="true">
        {withRoom(shown, x, -20, width + 20).map(({ atUs: us, text, hue }, i) => (
          <span key={i} class={`moment ${hue}`} style={{ left: `${x(us)}px` }}>
            {text}
          </span>
        ))}
      </div>
    );
  }, [recording, endUs, width]);
  return (
    <div class="scrubber">
      <button type="button" aria-label="Previous message" onClick={() => step(recording, playhead, -1)}>
        {icon('M2 2h2.5v12H2zM14 2v12L5 8z')}
      </button>
      <button type="button" class="play" aria-label={playing ? 'Stop the clock' : 'Play'} onClick={() => togglePlay(playhead, endUs)}>
        {icon(playing ? 'M3 2h4v12H3zM9 2h4v12H9z' : 'M4.5 2l10 6-10 6z')}
      </button>
      <button type="button" aria-label="Next message" onClick={() => step(recording, playhead, 1)}>
        {icon('M11.5 2H14v12h-2.5zM2 2v12l9-6z')}
      </button>
      <div>
        <span class="clock">{(atUs / 1_000_000).toFixed(3)} s</span>
      </div>
      <div class="track" ref={track}>
        <div class="played" style={{ transform: `scaleX(${atUs / endUs})` }} />
        {moments}
        <input
          type="range"
          aria-label="Time"
          aria-valuetext={duration(atUs)}
          max={Math.ceil(endUs / 1000 / stepMs) * stepMs}
          step={stepMs}
          value={atUs / 1000}
          onInput={(event) => seek(event.currentTarget.valueAsNumber * 1000)}
        />
      </div>
      {children}
    </div>
  );
}
