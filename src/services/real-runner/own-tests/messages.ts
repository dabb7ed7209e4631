/**
 * What a process of the tests and Lightcone say to each other, as lines of JSON over a Unix socket.
 *
 * 1. The process sends `request` before the application sees a request, and waits.
 * 2. Lightcone may send `pause`. The process then opens a port that leads to the application, and sends `paused`.
 * 3. Lightcone sends `proceed`. The process closes that port, and gives the request to the application.
 * 4. The process sends `response` before the test sees the answer.
 */
import type { IncomingHttpHeaders } from 'node:http';
import type { Variables } from '../program.ts';

/** Either part is empty if the test runner does not tell it. */
export interface TestName {
  readonly file: string;
  readonly title: string;
}

export interface RequestMessage {
  readonly kind: 'request';
  readonly id: number;
  readonly test: TestName;
  /** Tells the applications and mock servers of one process apart. */
  readonly server: number;
  /** It came through a socket, so the application may have sent it. */
  readonly isOverHttp: boolean;
  readonly method: string;
  readonly path: string;
  readonly headers: IncomingHttpHeaders;
  readonly base64: string;
}

export interface ResponseMessage {
  readonly kind: 'response';
  readonly id: number;
  /** 0 if the request ended without a response. */
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly base64: string;
  /** The pattern that the framework has matched, such as `/notes/:id`. */
  readonly route: string | undefined;
}

export interface PausedMessage {
  readonly kind: 'paused';
  readonly id: number;
  readonly port: number;
  readonly env: Variables;
}

export type TestMessage = RequestMessage | ResponseMessage | PausedMessage;

export interface Instruction {
  readonly kind: 'pause' | 'proceed';
  readonly id: number;
}

/** The latest pause, on the clock of `process.hrtime`. It is kept in a file, because every process of the tests has to know it. */
export interface PauseTimes {
  readonly startMs: number;
  /** Null while it lasts. */
  readonly endMs: number | null;
}
