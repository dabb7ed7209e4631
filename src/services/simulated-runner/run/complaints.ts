/**
 * The errors that the simulated processes of one run print, and their connections that found nobody listening. Nobody sees them, but
 * where their clients get nowhere, they say why.
 */
import type { Advice, ServerSetting } from '../runtime/advice.ts';
import { latestDenials } from '../runtime/container/denials.ts';
import type { Diagnostics, Life } from '../runtime/process/life.ts';
import { adviceForPort, withAdvice } from './advice.ts';

const MENTIONS_ERROR = /\berr(or)?\b|exception|\bfail(ed|ure)\b|ECONN/i;
const LONGEST_COMPLAINT = 500;
const MOST_NAMED = 3;

export class Complaints implements Diagnostics {
  /** @internal */
  readonly adviseOnPort = adviceForPort;
  readonly adviceForPort = (port: number, host?: string): string | undefined => adviceForPort(port, host)?.text;
  #last: string | null = null;
  /** By destination. */
  readonly #failures = new Map<string, { readonly node: string; readonly advice: Advice | undefined }>();

  /** Loggers print errors to the standard output, too. */
  notePrinted(text: string, isError: boolean): void {
    if (isError || MENTIONS_ERROR.test(text)) this.#last = text;
  }

  noteFailedConnection(life: Life, destination: number | string): void {
    const isPort = typeof destination === 'number';
    const name = isPort ? `localhost:${destination}` : `the Unix socket ${destination}`;
    if (life.root.main !== null && !this.#failures.has(name))
      this.#failures.set(name, { node: life.name, advice: isPort ? adviceForPort(destination) : undefined });
  }

  /** The last error that a process printed. Null: there was none. */
  get last(): string | null {
    return this.#last === null ? null : withAdvice(this.#last.slice(0, LONGEST_COMPLAINT));
  }

  /** Whether a service looked for a well-known server, without which it can hardly work. */
  missesKnownServer(): boolean {
    return [...this.#failures.values()].some(({ advice }) => advice !== undefined);
  }

  /** Sentences about what the services could not reach, or null if there is nothing. */
  describeFailedConnections(): string | null {
    const local = [...this.#failures]
      .filter(([, { advice }]) => advice !== undefined || !this.missesKnownServer())
      .map(
        ([name, { node, advice }]) =>
          `${node} could not connect to ${name}${advice === undefined ? ', where nothing listens' : `. ${advice.text}`}`,
      );
    const outside = latestDenials().map(
      ({ what, instead }) => `A service could not use ${what}: ${typeof instead === 'string' ? instead : instead.text}`,
    );
    const all = [...local, ...outside].slice(0, MOST_NAMED);
    return all.length === 0 ? null : all.join('. ');
  }

  /** The first setting that would lead one of these connections to a database. @internal */
  get missingSetting(): ServerSetting | undefined {
    const all = [...[...this.#failures.values()].map(({ advice }) => advice), ...latestDenials().map(({ instead }) => instead)];
    return all.flatMap((advice) => (typeof advice === 'object' && advice.setting) || [])[0];
  }

  /** For a service that never came up. */
  whyNotListening({ name, port }: { readonly name: string; readonly port: number | null }): string {
    const failed = this.describeFailedConnections();
    const hint = this.missesKnownServer() ? '' : ' (process.env.PORT); set `port` if it uses another';
    return `${name} does not listen on port ${port}${hint}${failed === null ? '' : `. ${failed}`}`;
  }
}
