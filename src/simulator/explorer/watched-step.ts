/** One step of a node in an exploration. */
import { beginRun, type Effects, EXPLORING, endRun, type Input, type Node, synchronous } from '../../base/core/index.ts';

/** The command line notices if it never returns. @throws LC_USAGE if it returns a promise */
export function watchedStep<M, R, I>(node: Node<M, R, I>, input: Input<M, R>, out: Effects<M, R, I>): void {
  beginRun(EXPLORING);
  try {
    synchronous(node.step(input, out), 'the `step` of a node');
  } finally {
    endRun();
  }
}
