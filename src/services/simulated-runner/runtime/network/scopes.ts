/** A scope carries what the simulator knows of running code to a later event: its flow, and its origin in a run that explains a failure. */
import { current } from '../process/life.ts';
import type { Scope } from '../process/wiretap.ts';
import { currentFlow, inFlow } from './flows.ts';

export const runHere: Scope = (work) => work();

/** The scope of the code that runs now. */
export function captureScope(): Scope {
  const flow = currentFlow() ?? {};
  const traced = current()?.wiretap?.captureScope() ?? runHere;
  return (work) => inFlow(() => traced(work), flow);
}
