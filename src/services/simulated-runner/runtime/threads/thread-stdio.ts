/** The standard streams of a thread, as its parent sees them. What the parent does not take goes where the parent's own output goes. */
import { Readable, Writable } from 'node:stream';
import type { WorkerOptions } from 'node:worker_threads';
import type { Life } from '../process/life.ts';
import { threadOf } from './thread-group.ts';

/** Runs `event` in the parent, in order with the thread's messages. */
export type ToParent = (event: () => void) => void;

export class ThreadOutput {
  readonly #child: Life;
  readonly #fd: 1 | 2;
  readonly #toParent: ToParent;
  readonly #isCaptured: boolean;
  readonly #stream: Readable;
  #isWanted = false;
  #isRead = false;

  constructor(child: Life, fd: 1 | 2, isCaptured: boolean, toParent: ToParent) {
    this.#child = child;
    this.#fd = fd;
    this.#isCaptured = isCaptured;
    this.#toParent = toParent;
    this.#stream = new Readable({
      read: () => {
        this.#isRead = true;
      },
    });
    if (!isCaptured) this.#stream.resume();
    if (isCaptured || child.parent?.stdio[fd] !== undefined) this.#divert();
  }

  get stream(): Readable {
    if (!this.#isWanted) this.#divert();
    return this.#stream;
  }

  /** A parent that reads the stream stays alive, also after `unref`. */
  get keepsParentAlive(): boolean {
    return this.#isCaptured && this.#isRead;
  }

  end(): void {
    this.#stream.push(null);
  }

  #divert(): void {
    const [child, fd] = [this.#child, this.#fd];
    const parent = child.parent as Life;
    const isLogged = !this.#isCaptured && parent.stdio[fd] === undefined;
    this.#isWanted = true;
    child.stdio[fd] = (data) => {
      const bytes = Buffer.from(data);
      if (isLogged) child.print(bytes.toString());
      this.#toParent(() => {
        if (!isLogged && !this.#isCaptured) parent.write(fd, bytes);
        this.#stream.push(bytes);
      });
    };
  }
}

/** Returns `worker.stdin`. A thread that reads its input stays alive until the end of it. */
export function connectInput(parent: Life, child: Life, { stdin }: WorkerOptions): Writable | null {
  if (!stdin) return null;
  let isRead = false;
  const input = new Readable({
    read: () => {
      isRead = true;
    },
  });
  child.stdio.stdin = () => input;
  child.handles.add({ hasRef: () => isRead && !input.readableEnded && !input.destroyed, release: () => undefined });
  const send = (chunk: Buffer | null, done: () => void): void => {
    threadOf(child).events.post(parent, child, () => input.push(chunk));
    done();
  };
  return new Writable({ write: (chunk: Buffer, _encoding, done) => send(Buffer.from(chunk), done), final: (done) => send(null, done) });
}
