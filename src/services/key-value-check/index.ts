/** A key-value program as a system of real processes. */
export { programSystem } from './real-nodes.ts';
