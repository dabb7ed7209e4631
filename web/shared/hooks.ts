/** The state that views keep: their size, and the playhead. */
import type { RefObject } from 'preact';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { clamp } from './drawing.ts';

export interface Size {
  readonly width: number;
  readonly height: number;
}

/** The size of the element that gets the reference. Null until it is measured. */
export function useSize(): [RefObject<HTMLDivElement | null>, Size | null] {
  const element = useRef<HTMLDivElement>(null);
  const [size, setSize] = useState<Size | null>(null);
  useLayoutEffect(() => {
    const box = element.current as HTMLDivElement;
    const measure = (): void => {
      const { clientWidth: width, clientHeight: height } = box;
      if (width > 0) setSize((old) => (old?.width === width && old.height === height ? old : { width, height }));
    };
    const observer = new ResizeObserver(measure);
    observer.observe(box);
    measure();
    return () => observer.disconnect();
  }, []);
  return [element, size];
}

export interface Playhead {
  readonly atUs: number;
  readonly playing: boolean;
  play(playing: boolean): void;
  seek(atUs: number): void;
}

/** A tab that was in the background does not jump ahead. */
const LONGEST_FRAME_MS = 100;

/** A time between 0 and `endUs` that runs at `speed` times real time while it plays. */
export function usePlayhead(startUs: number, endUs: number, speed: number): Playhead {
  const [wantedUs, setUs] = useState(startUs);
  const [playing, play] = useState(false);
  const atUs = Math.min(wantedUs, endUs);
  useEffect(() => {
    if (!playing) return undefined;
    let beforeMs = performance.now();
    let frame = requestAnimationFrame(function advance(nowMs) {
      const passedUs = Math.round(clamp(nowMs - beforeMs, 0, LONGEST_FRAME_MS) * 1000 * speed);
      beforeMs = nowMs;
      setUs((old) => Math.min(endUs, old + passedUs));
      frame = requestAnimationFrame(advance);
    });
    return () => cancelAnimationFrame(frame);
  }, [playing, speed, endUs]);
  const ended = playing && atUs >= endUs;
  useEffect(() => {
    if (ended) play(false);
  }, [ended]);
  return { atUs, playing, play, seek: (toUs) => setUs(Math.max(0, Math.round(toUs))) };
}

export const wantsMotion = (): boolean => !matchMedia('(prefers-reduced-motion: reduce)').matches;
