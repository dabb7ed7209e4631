/** The width of an element that a canvas or a chart fills. */
import { useEffect, useMemo, useState } from 'preact/hooks';

/** Width of an element in CSS pixels, 0 until it is known. */
export function useWidth(element: { readonly current: HTMLElement | null }): number {
  const [width, setWidth] = useState(0);
  const observer = useMemo(() => new ResizeObserver(([entry]) => setWidth(Math.floor(entry?.contentRect.width ?? 0))), []);
  useEffect(() => {
    const { current } = element;
    if (current === null) return undefined;
    setWidth(Math.floor(current.clientWidth));
    observer.observe(current);
    return () => observer.disconnect();
  }, [element, observer]);
  return width;
}
