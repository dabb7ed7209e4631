/** Where sockets and processes report to the run that explains a failure. In all other runs nobody listens. */

/** Runs `work` as a part of some other work, whatever the async context. */
export type Scope = <T>(work: () => T) => T;

export interface Wiretap {
  /** `socket` connects from its own `port` to the port `target` of the node `to`. */
  connects(socket: object, port: number, to: number, target: number): void;
  wrote(socket: object, data: Uint8Array): void;
  /** A number is the end of the connection, or its error. */
  arrived(socket: object, what: Uint8Array | number): void;
  /** The scope of the code that runs now. */
  captureScope(): Scope;
  /** The scope of a request of HTTP/2 that has arrived at a server. */
  scopeOfRequest(socket: object, streamId: number): Scope;
  /** A process ends by an error, an exit or a signal. One with a `listener` is a client of the test, and does not end. */
  uncaught(process: object, error: unknown, exitCode?: number | null): void;
}
