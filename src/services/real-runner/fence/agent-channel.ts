/** Starts a script of Lightcone as a process, and sends it orders. Each order gets one reply with its `id`, which may carry a socket. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';

interface Envelope {
  readonly id: number;
  readonly error?: string;
  readonly handle?: unknown;
}

export class AgentChannel<Order, Reply> {
  readonly pid: number;
  readonly #agent: ChildProcess;
  readonly #ended: Promise<void>;
  readonly #waiting = new Map<number, (reply: Envelope) => void>();
  #nextId = 0;
  /** Why the agent has ended. */
  #failure: string | null = null;

  /** `launcher` are the words before the command, such as those that enter namespaces. */
  constructor(launcher: readonly string[], script: URL) {
    const [file = '', ...args] = [...launcher, process.execPath, '--no-warnings', fileURLToPath(script)];
    // In a session of its own, so that the terminal's Ctrl-C reaches only Lightcone.
    const child = spawn(file, args, {
      cwd: '/',
      env: { PATH: process.env.PATH },
      detached: true,
      stdio: ['ignore', 'ignore', 'pipe', 'ipc'],
    });
    let complaints = '';
    child.stderr?.on('data', (data: Buffer) => {
      complaints += data;
    });
    child.on('message', (reply: Envelope, handle) => this.#waiting.get(reply.id)?.({ ...reply, handle }));
    this.#agent = child;
    this.pid = child.pid ?? 0;
    this.#ended = once(child, 'exit')
      .catch((error: Error) => {
        complaints += error.message;
      })
      .then(() => {
        this.#failure = `its agent has ended${complaints === '' ? '' : `: ${complaints.trim().split('\n', 1)[0]}`}`;
        for (const [id, resolve] of this.#waiting) resolve({ id, error: this.#failure });
      });
  }

  async ask(order: Order): Promise<Reply & Envelope> {
    const id = this.#nextId++;
    if (this.#failure !== null) throw new Error(this.#failure);
    const reply = await new Promise<Envelope>((resolve) => {
      this.#waiting.set(id, resolve);
      // If the channel is closed, the agent ends, which answers all orders.
      this.#agent.send({ id, order }, () => undefined);
    });
    this.#waiting.delete(id);
    if (reply.error !== undefined) throw new Error(reply.error);
    return reply as Reply & Envelope;
  }

  async close(): Promise<void> {
    if (this.#agent.connected) this.#agent.disconnect();
    await this.#ended;
  }
}
