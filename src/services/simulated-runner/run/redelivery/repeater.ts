/** Sends the bytes of a recorded request again, on a new connection of a client process. No code of the operation runs. */
import type { NodeId } from '../../../../base/core/index.ts';
import { HttpMessage } from '../../../wire/index.ts';
import type { Route } from '../../faults/middlebox.ts';
import { hostOf } from '../../runtime/network/tcp-handle.ts';
import type { Life } from '../../runtime/process/life.ts';
import type { RunOfProgram } from '../run-of-program.ts';
import type { SentRequest } from './sent-requests.ts';

export interface Delivery {
  /** False if the instance did not accept the connection. */
  readonly wasSent: boolean;
  /** Its `status` is null if none came. */
  readonly response: HttpMessage;
}

export interface RepeatOptions {
  /** The repetition goes to the instance that many places behind that of the original, within its service. */
  readonly instance: number;
  /** Called just before the bytes are sent. */
  readonly onConnected?: () => void;
}

/** Lets a request that `onConnected` has released go first. */
const HEAD_START_US = 1;

export class Repeater {
  readonly #life: Life;
  readonly #run: RunOfProgram;
  readonly #timeoutMs: number;
  /** The port of each repetition, and how many workers of a cluster it goes behind the original. */
  readonly #ports = new Map<number, number>();
  #openCount = 0;

  constructor(life: Life, run: RunOfProgram, timeoutMs: number) {
    this.#life = life;
    this.#run = run;
    this.#timeoutMs = timeoutMs;
  }

  get hasOpenRequest(): boolean {
    return this.#openCount > 0;
  }

  /** Whether the connection carries a repetition. */
  owns({ port }: Route): boolean {
    return this.#ports.has(port);
  }

  workerOffsetOf(port: number): number {
    return this.#ports.get(port) ?? 0;
  }

  #nodeOf({ route: { peer } }: SentRequest, offset: number): NodeId {
    const run = this.#run;
    const siblings = run.instanceIds.filter((id) => run.serviceOf(id) === run.serviceOf(peer));
    return siblings[(siblings.indexOf(peer) + offset) % siblings.length] as NodeId;
  }

  /** Call it within the process. It never rejects. */
  repeat(request: SentRequest, { instance, onConnected }: RepeatOptions): Promise<Delivery> {
    const life = this.#life;
    const host = hostOf(life);
    const port = host.freePort();
    const response = new HttpMessage(request.message);
    let wasSent = false;
    this.#ports.set(port, Math.floor(instance / this.#run.frontUrls.length));
    this.#openCount++;
    this.#run.tap?.repeats?.(host.id, port);
    return new Promise((resolve) => {
      let isOver = false;
      const end = (isLost: boolean): void => {
        if (isOver) return;
        isOver = true;
        timeout.run = null;
        this.#openCount--;
        if (!isLost) connection.close(false, false);
        resolve({ wasSent, response });
      };
      const send = (): void => {
        if (isOver) return;
        wasSent = true;
        connection.say('data', Buffer.from(request.message.raw, 'latin1'));
      };
      const timeout = life.schedule(this.#timeoutMs * 1000, () => end(false));
      const connection = host.connect(this.#nodeOf(request, instance), port, request.route.target, {
        opened() {
          onConnected?.();
          life.schedule(HEAD_START_US, send);
        },
        arrived(data) {
          if (data !== null) response.add(data);
          if (data === null || response.isComplete) end(false);
        },
        lost: () => end(true),
      });
    });
  }
}
