/** Where sockets and processes report to the run that explains a failure. In all other runs nobody listens. */

export interface Wiretap {
  /** `socket` connects from its own `port` to the port `target` of the node `to`. */
  connects(socket: object, port: number, to: number, target: number): void;
  wrote(socket: object, data: Uint8Array): void;
  /** A number is the end of the connection, or its error. */
  arrived(socket: object, what: Uint8Array | number): void;
  /** A process ends by an error, an exit or a signal. One with a `listener` is a client of the test, and does not end. */
  uncaught(process: { readonly name: string; readonly listener: unknown; readonly ended: string | null }, error: unknown): void;
}
