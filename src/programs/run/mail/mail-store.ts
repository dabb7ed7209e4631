/** The mail of one run. It outlives the processes that sent it. */
import { LightconeError, type OptionFields } from '../../../core/index.ts';
import type { Mail, Mailbox } from '../../definition/mail.ts';
import { LONGEST_MS } from '../../definition/operations.ts';
import { checkFieldsInRun } from '../../runtime/process/check-fields.ts';
import { current, type Life, sleep, stopRun } from '../../runtime/process/life.ts';
import { isInOperation } from '../operation.ts';

type NextOptions = Parameters<Mailbox['next']>[1];

const NEXT_FIELDS: OptionFields<NextOptions> = { timeoutMs: 'refuse' };
/** Half of the time that a client waits for an operation by default. */
const OPERATION_WAIT_MS = 5000;
/** Outlasts a job of each minute, and ends before `check` has to. */
const WAIT_MS = 90_000;
const POLL_MS = 20;
const MOST_NAMED = 5;

export class MailStore {
  readonly mailbox: Mailbox;
  readonly #sent: Mail[] = [];
  /** By address, in lower case: how many of its mails `next` has returned. */
  #read = new Map<string, number>();

  constructor() {
    // The method is not enumerable, so that the mailbox equals a plain array.
    this.mailbox = Object.defineProperty(this.#sent, 'next', { value: this.#next.bind(this) }) as unknown as Mailbox;
  }

  add(mail: Mail): void {
    this.#sent.push(mail);
  }

  /** Returns the function that puts the mail, and what has been read of it, back as it is now. */
  snapshot(): () => void {
    const [sent, read] = [[...this.#sent], new Map(this.#read)];
    return () => {
      this.#sent.splice(0, this.#sent.length, ...sent);
      this.#read = new Map(read);
    };
  }

  #mailTo(address: string): readonly Mail[] {
    return this.#sent.filter(({ to }) => to.some((recipient) => recipient.toLowerCase() === address));
  }

  async #next(given: string, options?: NextOptions): Promise<Mail> {
    checkFieldsInRun('mail.next', options, NEXT_FIELDS);
    const { timeoutMs = isInOperation() ? OPERATION_WAIT_MS : WAIT_MS } = options ?? {};
    if (typeof given !== 'string' || !(timeoutMs >= 0 && timeoutMs <= LONGEST_MS))
      throw stopRun(new LightconeError('LC_USAGE', `\`mail.next\` takes an address, and a \`timeoutMs\` from 0 to ${LONGEST_MS}`));
    const [life, address] = [current() as Life, given.toLowerCase()];
    for (const endUs = life.nowUs + timeoutMs * 1000; ; await sleep(life, POLL_MS)) {
      const read = this.#read.get(address) ?? 0;
      const mail = this.#mailTo(address)[read];
      if (mail !== undefined) {
        this.#read.set(address, read + 1);
        return mail;
      }
      if (life.nowUs >= endUs) throw this.#noMail(given, read, timeoutMs);
    }
  }

  #noMail(address: string, read: number, waitedMs: number): Error {
    const recipients = [...new Set(this.#sent.flatMap(({ to }) => to))];
    const others = recipients.length === 0 ? 'no mail was sent by SMTP at all' : `mail went to ${recipients.slice(-MOST_NAMED).join(', ')}`;
    const message = `no ${read > 0 ? 'further ' : ''}mail to ${address} came within ${waitedMs / 1000} s; ${others}`;
    return Object.assign(new Error(message), { code: 'NO_MAIL' });
  }
}
