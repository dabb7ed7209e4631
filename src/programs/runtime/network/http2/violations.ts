/** How a receiver reports that its peer has broken the protocol. */
import { ErrorCode } from './frames.ts';

/** Ends the connection with a GOAWAY that has this code. */
export class ConnectionError extends Error {
  readonly code: number;

  constructor(message: string, code: number = ErrorCode.PROTOCOL_ERROR) {
    super(message);
    this.code = code;
  }
}

/** The peer has sent too many useless frames. Node.js gives the session up. */
export class FloodError extends Error {
  /** Replaces the `code` of the session's error. */
  readonly nodeCode: string | undefined;

  constructor(message: string, nodeCode?: string) {
    super(message);
    this.nodeCode = nodeCode;
  }
}
