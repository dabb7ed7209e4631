/** Carries the replication stream from a primary to its replica without reading it, and can hold that stream. */
import { connect, type Socket } from 'node:net';
import { pipeline } from 'node:stream';
import { ignoreErrors } from './streams.ts';

export class ReplicationRelay {
  readonly #primarySocket: string;
  #replica: Socket | null = null;

  /** `primarySocket` is the path of the primary's Unix socket. */
  constructor(primarySocket: string) {
    this.#primarySocket = primarySocket;
  }

  /** The primary trusts whoever reaches its socket, so the relay refuses all other connections while the replica is connected. */
  readonly accept = (replica: Socket): void => {
    ignoreErrors(replica);
    if (this.#replica?.destroyed === false) replica.destroy();
    else {
      this.#replica = replica.setNoDelay(true);
      pipeline(replica, connect(this.#primarySocket), replica, () => undefined);
    }
  };

  hold(): void {
    this.#replica?.cork();
  }

  release(): void {
    while (this.#replica?.writableCorked) this.#replica.uncork();
  }

  disconnect(): void {
    this.#replica?.destroy();
  }
}
