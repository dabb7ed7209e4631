/** Lightcone's end of the protocol in `messages.ts`. The tests' requests proceed one at a time, so that each statement has one owner. */
import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { parseJson } from '../../../base/core/index.ts';
import type { HttpRequest, HttpResponse } from '../network/http-messages.ts';
import type { Instruction, PausedMessage, RequestMessage, TestMessage, TestName } from './messages.ts';

/** The body is whole, and the answer has to be readable. */
const DROPPED_HEADER = /^(connection|keep-alive|transfer-encoding|expect|accept-encoding)$/;

/** A request that waits in a process of the tests. */
export interface Arrival {
  /** Names the same request in another pass, although its ids differ there. */
  readonly key: string;
  readonly test: TestName;
  readonly request: HttpRequest;
  readonly server: number;
  readonly socket: Socket;
  paused?: PausedMessage;
  response?: HttpResponse & { readonly route: string | undefined };
  instruct(kind: Instruction['kind']): void;
}

/** Titles may hold generated values. */
export const keyOfTest = ({ file, title }: TestName): string => `${file} ${title.replace(/\w*\d[\w-]*/g, '#')}`;

export class RequestQueue {
  /** Two test files have sent requests in turn. */
  hasParallelFiles = false;
  readonly #waiting: Arrival[] = [];
  readonly #counts = new Map<string, number>();
  readonly #onChange: () => void;
  /** The connections on which test files have sent requests. */
  readonly #senders = new Set<Socket>();
  #latestSender: Socket | undefined;
  #current: Arrival | undefined;

  constructor(onChange: () => void) {
    this.#onChange = onChange;
  }

  get waiting(): readonly Arrival[] {
    return this.#waiting;
  }

  take(): Arrival | undefined {
    this.#current = this.#waiting.shift();
    return this.#current;
  }

  accept(socket: Socket): void {
    const open = new Map<number, Arrival>();
    const receive = (message: TestMessage): void => {
      if (message.kind === 'request') return void open.set(message.id, this.#add(socket, message));
      const arrival = open.get(message.id) as Arrival;
      if (message.kind === 'paused') arrival.paused = message;
      else {
        const { status, headers, base64, route } = message;
        arrival.response = { status, headers, body: Buffer.from(base64, 'base64'), route };
        open.delete(message.id);
      }
    };
    socket.on('error', () => undefined).once('close', this.#onChange);
    createInterface(socket)
      .on('error', () => undefined)
      .on('line', (line) => {
        // A process that is killed may leave half a line.
        const message = parseJson(line) as TestMessage | undefined;
        if (message !== undefined) receive(message);
        this.#onChange();
      });
  }

  /** Whether the application, while it serves the current request, calls another server of the same test. */
  #isCallToMock(socket: Socket, { isOverHttp, server, test }: RequestMessage): boolean {
    const current = this.#current;
    if (current === undefined || current.response !== undefined || !isOverHttp) return false;
    if (current.socket !== socket) return test.file === '' || current.test.file === '';
    return current.server !== server && keyOfTest(current.test) === keyOfTest(test);
  }

  #add(socket: Socket, message: RequestMessage): Arrival {
    const { id, test, server, method, path } = message;
    const headers = Object.fromEntries(Object.entries(message.headers).filter(([name]) => !DROPPED_HEADER.test(name)));
    const group = `${keyOfTest(test)} ${method}`;
    const count = this.#counts.get(group) ?? 0;
    const arrival: Arrival = {
      key: `${group} ${count}`,
      test,
      request: { method, path, headers, body: Buffer.from(message.base64, 'base64') },
      server,
      socket,
      instruct: (kind) => void socket.write(`${JSON.stringify({ kind, id } satisfies Instruction)}\n`),
    };
    if (this.#isCallToMock(socket, message)) {
      arrival.instruct('proceed');
      return arrival;
    }
    this.#counts.set(group, count + 1);
    this.#waiting.push(arrival);
    if (test.file !== '') this.#noteSender(socket);
    return arrival;
  }

  #noteSender(socket: Socket): void {
    const isOpenElsewhere = (each: Arrival | undefined): boolean =>
      each !== undefined && each.test.file !== '' && each.socket !== socket && !each.socket.destroyed && each.response === undefined;
    const hasReturned = this.#senders.has(socket) && this.#latestSender !== socket;
    this.hasParallelFiles ||= hasReturned || [this.#current, ...this.#waiting].some(isOpenElsewhere);
    this.#senders.add(socket);
    this.#latestSender = socket;
  }
}
