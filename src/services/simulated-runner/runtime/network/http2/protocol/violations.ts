/** How a receiver reports that its peer has broken the protocol. */

import { ErrorCode } from '../../../../../wire/index.ts';
import { LibraryError } from './endpoint.ts';

/** Ends the connection with a GOAWAY that has this code, and the session with this error of nghttp2. */
export class ConnectionError extends Error {
  readonly code: number;
  readonly libraryError: number;

  constructor(message: string, code: number = ErrorCode.PROTOCOL_ERROR, libraryError: number = LibraryError.PROTO) {
    super(message);
    this.code = code;
    this.libraryError = libraryError;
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
