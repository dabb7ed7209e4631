/** The mail of one run. It outlives the processes that sent it. */
import type { OptionFields } from '../../../base/core/index.ts';
import type { HostRequest } from '../../wire/index.ts';
import type { Mail } from './parse-mail.ts';

/** All mail of the run so far, the oldest first. */
export interface Mailbox extends ReadonlyArray<Mail> {
  /**
   * Waits for the oldest mail to `address` that `next` has not returned for it yet. Rejects after `timeoutMs` of the run's time: by
   * default 5 seconds in an operation, and 90 in `prepare` and `check`.
   */
  next(address: string, options?: { readonly timeoutMs?: number }): Promise<Mail>;
}

type NextOptions = Parameters<Mailbox['next']>[1];

/** What `mail.next` needs of its runner. */
export interface MailWaiting {
  isInOperation(): boolean;
  nowUs(): number;
  sleep(ms: number): Promise<void>;
  checkFields(what: string, options: NextOptions, fields: OptionFields<NextOptions>): void;
  /** Ends the run with LC_USAGE, and returns that error. */
  refuse(message: string): Error;
}

const LONGEST_WAIT_MS = 86_400_000;
const NEXT_FIELDS: OptionFields<NextOptions> = { timeoutMs: 'refuse' };
/** Half of the time that a client waits for an operation by default. */
const OPERATION_WAIT_MS = 5000;
/** Outlasts a job of each minute, and ends before `check` has to. */
const WAIT_MS = 90_000;
const POLL_MS = 20;
const MOST_NAMED = 5;

export class MailStore {
  readonly mailbox: Mailbox;
  /** On real processes: the calls to stubs, which may carry mail or tokens too. */
  calls: HostRequest[] = [];
  readonly #waiting: MailWaiting;
  readonly #sent: Mail[] = [];
  /** By address, in lower case: how many of its mails `next` has returned. */
  #read = new Map<string, number>();

  constructor(waiting: MailWaiting) {
    this.#waiting = waiting;
    // The method is not enumerable, so that the mailbox equals a plain array.
    this.mailbox = Object.defineProperty(this.#sent, 'next', { value: this.#next.bind(this) }) as unknown as Mailbox;
  }

  add(mail: Mail): void {
    this.#sent.push(mail);
  }

  /** Returns the function that puts the mail, and what has been read of it, back as it is now. */
  snapshot(): () => void {
    const [sent, calls, read] = [[...this.#sent], [...this.calls], new Map(this.#read)];
    return () => {
      this.#sent.splice(0, this.#sent.length, ...sent);
      this.calls = [...calls];
      this.#read = new Map(read);
    };
  }

  #mailTo(address: string): readonly Mail[] {
    return this.#sent.filter(({ to }) => to.some((recipient) => recipient.toLowerCase() === address));
  }

  async #next(given: string, options?: NextOptions): Promise<Mail> {
    const waiting = this.#waiting;
    waiting.checkFields('mail.next', options, NEXT_FIELDS);
    const { timeoutMs = waiting.isInOperation() ? OPERATION_WAIT_MS : WAIT_MS } = options ?? {};
    if (typeof given !== 'string' || !(timeoutMs >= 0 && timeoutMs <= LONGEST_WAIT_MS))
      throw waiting.refuse(`\`mail.next\` takes an address, and a \`timeoutMs\` from 0 to ${LONGEST_WAIT_MS}`);
    const address = given.toLowerCase();
    for (const endUs = waiting.nowUs() + timeoutMs * 1000; ; await waiting.sleep(POLL_MS)) {
      const read = this.#read.get(address) ?? 0;
      const mail = this.#mailTo(address)[read];
      if (mail !== undefined) {
        this.#read.set(address, read + 1);
        return mail;
      }
      if (waiting.nowUs() >= endUs) throw this.#noMail(given, read, timeoutMs);
    }
  }

  #noMail(address: string, read: number, waitedMs: number): Error {
    const recipients = [...new Set(this.#sent.flatMap(({ to }) => to))];
    const others = recipients.length === 0 ? 'no mail was sent by SMTP at all' : `mail went to ${recipients.slice(-MOST_NAMED).join(', ')}`;
    const message = `no ${read > 0 ? 'further ' : ''}mail to ${address} came within ${waitedMs / 1000} s; ${others}`;
    return Object.assign(new Error(message), { code: 'NO_MAIL' });
  }
}
