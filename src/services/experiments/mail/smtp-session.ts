/** The server's side of one SMTP connection (RFC 5321). It accepts any login, sender and recipient. */

export interface Envelope {
  readonly from: string;
  readonly to: readonly string[];
  readonly content: Buffer;
}

export interface SmtpListener {
  /** False: EHLO does not list AUTH, which is accepted all the same. */
  readonly offersLogin?: boolean;
  /** Sends a reply, which is given without its last line break. */
  reply(text: string): void;
  /** A message is complete. The session reads nothing more until `resume`. */
  submit(envelope: Envelope): void;
  quit(): void;
}

const OK = '250 OK';
const LOGGED_IN = '235 Authentication successful';
const END_OF_DATA = '\r\n.\r\n';
/** The challenges of each mechanism, in base64. A client may answer the first within its AUTH command. */
const CHALLENGES: ReadonlyMap<string, readonly string[]> = new Map([
  ['PLAIN', ['']],
  ['LOGIN', [btoa('Username:'), btoa('Password:')]],
  ['XOAUTH2', ['']],
  ['CRAM-MD5', [btoa('<1.1@mail>')]],
]);

const addressIn = (argument: string): string =>
  Buffer.from(/<(.*?)>|:\s*(\S+)/.exec(argument.replace(/:\s*</, '<'))?.slice(1).join('') ?? '', 'latin1').toString();

export class SmtpSession {
  readonly #listener: SmtpListener;
  /** One character for each byte. */
  #unread = '';
  #state: 'commands' | 'data' | 'submitting' = 'commands';
  /** Null unless a login is under way. */
  #challenges: string[] | null = null;
  #isSecure = false;
  #from: string | null = null;
  #to: string[] = [];

  constructor(listener: SmtpListener) {
    this.#listener = listener;
    listener.reply('220 mail ESMTP');
  }

  read(data: Buffer): void {
    this.#unread += data.toString('latin1');
    while (this.#state !== 'submitting') {
      const delimiter = this.#state === 'data' ? END_OF_DATA : '\r\n';
      const end = this.#unread.indexOf(delimiter);
      if (end < 0) return;
      const text = this.#unread.slice(0, end);
      this.#unread = this.#unread.slice(end + delimiter.length);
      if (this.#state === 'data') this.#submit(text);
      else this.#listener.reply(this.#challenges === null ? this.#answer(text) : this.#nextChallenge());
      if (this.#state === 'commands' && /^quit$/i.test(text)) this.#listener.quit();
    }
  }

  /** Gives the reply to the message that was submitted. */
  resume(reply: string): void {
    this.#state = 'commands';
    this.#listener.reply(reply);
    this.read(Buffer.alloc(0));
  }

  #submit(text: string): void {
    const content = Buffer.from(`${text.replaceAll('\r\n.', '\r\n').slice('\r\n'.length)}\r\n`, 'latin1');
    const envelope = { from: this.#from ?? '', to: this.#to, content };
    this.#state = 'submitting';
    this.#reset();
    this.#listener.submit(envelope);
  }

  #reset(): void {
    this.#from = null;
    this.#to = [];
  }

  #answer(line: string): string {
    const [command = '', ...words] = line.split(' ');
    switch (command.toUpperCase()) {
      case 'EHLO':
        this.#reset();
        return [
          '250-mail',
          ...(this.#isSecure ? [] : ['250-STARTTLS']),
          ...(this.#listener.offersLogin === false ? [] : ['250-AUTH PLAIN LOGIN XOAUTH2']),
          '250-8BITMIME',
          '250 SMTPUTF8',
        ].join('\r\n');
      case 'HELO':
      case 'RSET':
        this.#reset();
        return OK;
      case 'NOOP':
        return OK;
      case 'STARTTLS':
        this.#isSecure = true;
        return '220 Ready to start TLS';
      case 'AUTH':
        return this.#beginLogin(words);
      case 'MAIL':
        this.#from = addressIn(words.join(' '));
        return OK;
      case 'RCPT':
        if (this.#from === null) return '503 Send MAIL first';
        this.#to.push(addressIn(words.join(' ')));
        return OK;
      case 'DATA':
        return this.#beginData();
      case 'QUIT':
        return '221 Bye';
      default:
        return '502 Command not implemented';
    }
  }

  #beginLogin([mechanism = '', firstAnswer]: readonly string[]): string {
    const challenges = CHALLENGES.get(mechanism.toUpperCase());
    if (challenges === undefined) return '504 Unrecognized authentication type';
    this.#challenges = challenges.slice(firstAnswer === undefined ? 0 : 1);
    return this.#nextChallenge();
  }

  #nextChallenge(): string {
    const challenge = this.#challenges?.shift();
    if (challenge !== undefined) return `334 ${challenge}`;
    this.#challenges = null;
    return LOGGED_IN;
  }

  #beginData(): string {
    if (this.#to.length === 0) return '503 Send RCPT first';
    this.#state = 'data';
    // With this line break, the first line is like any other: it may begin with a dot, or end an empty message.
    this.#unread = `\r\n${this.#unread}`;
    return '354 End data with <CR><LF>.<CR><LF>';
  }
}
