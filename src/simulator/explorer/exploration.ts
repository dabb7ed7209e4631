/** The result of an exploration, and its bounds. */

export interface ExploreBounds {
  /** The maximum number of distinct states. */
  readonly states?: number;
  /** The maximum number of steps from an initial state. */
  readonly depth?: number;
  /** The maximum size of the state table in bytes. The default is 1 GiB. */
  readonly bytes?: number;
  /** Ends the exploration once it returns true, as if a bound had been reached. It is called about every thousand states. */
  expired?(): boolean;
}

/** The bound that ended the exploration before every state was seen. */
export type Truncation = 'states' | 'depth' | 'bytes' | 'expired' | 'first violation' | 'sampling';

export interface PathStep {
  /** The action's label. The first step is `init`. */
  readonly action: string;
  /** The state after the action, as text. */
  readonly state: string;
}

export interface Finding {
  readonly property: string;
  /** The kind of the property. `deadlock`: a state has no next states, and the caller forbade that. */
  readonly kind: 'always' | 'sometimes' | 'terminal' | 'deadlock';
  /** The path from an initial state to the state that breaks the property, or that fulfils it if this is a witness. */
  readonly path: readonly PathStep[];
  /** The action codes of the path, for replaying it. */
  readonly actions: readonly number[];
  /** The words of the state. */
  readonly state: readonly number[];
}

export interface Exploration {
  readonly model: string;
  readonly strategy: 'breadth-first' | 'depth-first' | 'random' | 'priorities';
  /**
   * `pass`: every reachable state was seen and no property is broken. `violation`: a property is broken. `unknown`: no
   * property is broken in the states that were seen, but some states were not seen (`truncated` gives the reason), or a
   * `sometimes` property has no witness among them.
   */
  readonly verdict: 'pass' | 'violation' | 'unknown';
  /** Null if all reachable states were seen. States are compared in full, so two different states are never taken for one. */
  readonly truncated: Truncation | null;
  readonly violations: readonly Finding[];
  /** One witness for each `sometimes` property that was fulfilled. */
  readonly witnesses: readonly Finding[];
  /** The `sometimes` properties without a witness. They are violations if every state was seen. */
  readonly unwitnessed: readonly string[];
  /** The number of states produced, including initial states and duplicates. */
  readonly generated: number;
  /** The number of distinct states. With symmetry, the number of distinct orbits. */
  readonly unique: number;
  /** The number of states without next states. */
  readonly terminal: number;
  /** The longest distance from an initial state. For depth-first and random exploration: the longest path walked. */
  readonly depth: number;
  /** The largest number of states that were found and not yet expanded at one time. */
  readonly maxQueue: number;
  /** The size of the state table at the end, in bytes. */
  readonly bytes: number;
  /** The bounds as text, for reports. */
  readonly bounds: string;
}

/** Returns the verdict that follows from the findings. */
export function verdictOf(
  truncated: Truncation | null,
  violations: readonly Finding[],
  unwitnessed: readonly string[],
): Exploration['verdict'] {
  if (violations.length > 0) return 'violation';
  if (truncated !== null) return 'unknown';
  return unwitnessed.length > 0 ? 'violation' : 'pass';
}

export function boundsInWords(bounds: ExploreBounds): string {
  const parts: string[] = [];
  if (bounds.states !== undefined) parts.push(`${bounds.states} states`);
  if (bounds.depth !== undefined) parts.push(`depth ${bounds.depth}`);
  if (bounds.bytes !== undefined) parts.push(`${bounds.bytes} bytes`);
  return parts.length === 0 ? 'none but memory' : parts.join(', ');
}
