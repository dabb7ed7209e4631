/** What the planner says about a placement of replicas, as data for a picture. */

export interface LayoutCase {
  /** The region that is lost, or null if all are up. */
  readonly lost: string | null;
  /** The region that leads. Null: none does. */
  readonly leader: string | null;
  /** The median time of a write, for each place with customers. Infinity: writes stop. */
  readonly writeMs: readonly (readonly [customers: string, ms: number])[];
}

export interface Layout extends LayoutCase {
  readonly replicas: readonly (readonly [region: string, count: number])[];
  readonly limitMs: number;
}
