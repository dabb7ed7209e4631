/** The peer port of a machine that has no member yet. It answers questions, and notices members that expect one at this address. */
import type { Socket } from 'node:net';
import { performance } from '../../../base/node/real-time.ts';
import { Connection, frameKinds } from './connection.ts';
import type { MemberTls } from './contract.ts';
import { ask, askOn, noAnswer, type PeerAnswer, type Question, readQuestion, STATUS, sendAnswer } from './inquiry.ts';
import { addressOf } from './options.ts';
import { PeerPort } from './peer-port.ts';

const SILENT_CONNECTION_MS = 10_000;

export class Vacancy {
  answer: (question: Question) => PeerAnswer = () => noAnswer('is starting');
  /** When a member last dialled this address, by `performance.now()`. */
  calledAtMs = Number.NEGATIVE_INFINITY;
  /** What the callers last said. One that has a majority is preferred. */
  caller: PeerAnswer = noAnswer('has not answered');
  readonly #port: PeerPort;
  readonly #timeoutMs: number;

  /** @throws LC_ENVIRONMENT if the port is taken */
  static async listen(url: string, tls: MemberTls | undefined, timeoutMs: number): Promise<Vacancy> {
    return new Vacancy(await PeerPort.listen(addressOf(url), tls), timeoutMs);
  }

  private constructor(port: PeerPort, timeoutMs: number) {
    this.#port = port;
    this.#timeoutMs = timeoutMs;
    port.onConnection = (socket) => this.#accept(socket);
  }

  ask(peerUrl: string, question: Question): Promise<PeerAnswer> {
    return ask(this.#port.connect, peerUrl, question, this.#timeoutMs);
  }

  close(): void {
    this.#port.close();
  }

  #accept(socket: Socket): void {
    socket.setTimeout(Math.max(SILENT_CONNECTION_MS, this.#timeoutMs), () => socket.destroy());
    const connection: Connection = new Connection(socket, {
      frame: (kind, body) => {
        if (kind === frameKinds.question) sendAnswer(connection, this.answer(readQuestion(body)));
        if (kind === frameKinds.hello) void this.#askCaller(connection);
        else connection.end();
      },
      closed() {},
    });
  }

  async #askCaller(connection: Connection): Promise<void> {
    this.calledAtMs = performance.now();
    const answer = await askOn(connection, STATUS, this.#timeoutMs);
    connection.destroy();
    this.calledAtMs = performance.now();
    if (this.caller.type !== 'member' || !this.caller.hasQuorum) this.caller = answer;
  }
}
