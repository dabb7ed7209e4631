/** Ports for a server that is stopped and started again. A port that the kernel chose may be given to another test in between. */
import { onTestFinished } from 'vitest';
import { loopbackPorts } from '../../src/clusters/nemesis/index.ts';

/** The first of `count` consecutive ports, which are reserved until the test ends. */
export async function portRange(count: number): Promise<number> {
  const ports = loopbackPorts();
  onTestFinished(() => ports.close());
  let first = await ports.take();
  for (let last = first; last - first + 1 < count; ) {
    const next = await ports.take();
    if (next !== last + 1) first = next;
    last = next;
  }
  return first;
}
