/**
 * The built-in mail server. It is no node, so a program that sends no mail has the same plans as without it: each process that
 * connects gets one at its own address. An adapter speaks SMTP with the client. Only the finished mail crosses the network, as one
 * request in the form of HTTP, so that faults, the comparison and explanations treat it like any outside call.
 */
import { LightconeError } from '../../../../base/core/index.ts';
import type { MailHost } from '../../../definition/index.ts';
import { type Envelope, type Mail, type MailStore, parseMail, SmtpSession } from '../../../experiments/index.ts';
import { oneLine, readHttpMessage, SEND_MAIL } from '../../../wire/index.ts';
import type { Connection } from '../../runtime/network/connection.ts';
import { type AdapterLink, type ClientAdapter, MAIL_PORT, type Route } from '../../runtime/network/routes.ts';
import { hostOf } from '../../runtime/network/tcp-handle.ts';
import { type Life, perLife, stopRun } from '../../runtime/process/life.ts';

/** SMTP, with and without TLS; the alternatives of Mailtrap and Amazon SES; MailHog, Mailpit and MailDev. */
const USUAL_PORTS = [25, 465, 587, 2525, 2465, 2587, 1025];
const QUIT = 'QUIT';
/** A server takes a moment to accept a mail, so requests that send one overlap. */
const ACCEPT_US = 10_000;
const LONGEST_SUBJECT = 200;

/** Carries a mail out at the server. Resolves with the status of SMTP. */
type Delivery = () => Promise<number>;

class MailServer {
  /** The mails that are on their way, by the numbers in their requests. */
  readonly #deliveries = new Map<number, Delivery>();
  readonly #life: Life;
  #count = 0;

  constructor(life: Life) {
    this.#life = life;
    hostOf(life).listen(MAIL_PORT, this.#accept.bind(this), true, () => false);
  }

  /** Returns the request that has the server carry out `delivery`. */
  requestFor({ to, subject }: Mail, delivery: Delivery): Buffer {
    this.#deliveries.set(++this.#count, delivery);
    const summary = `to ${to.join(', ')}: "${oneLine(subject, LONGEST_SUBJECT)}"`;
    return Buffer.from(`${SEND_MAIL} HTTP/1.1\r\nnumber: ${this.#count}\r\n\r\n${summary}`);
  }

  #accept(connection: Connection): void {
    let isOpen = true;
    const arrived = (data: Uint8Array | null): void => {
      const number = data === null ? undefined : readHttpMessage(data, 'request').headers.get('number');
      if (number === undefined) {
        isOpen = false;
        connection.close(false, false);
        return;
      }
      const answer = (status: number): void => void (isOpen && connection.say('data', Buffer.from(`HTTP/1.1 ${status}\r\n\r\n`)));
      void this.#deliveries
        .get(Number(number))?.()
        .then((status) => this.#life.schedule(ACCEPT_US, () => answer(status)));
      this.#deliveries.delete(Number(number));
    };
    const lost = (): void => {
      isOpen = false;
    };
    connection.end = { opened: () => undefined, arrived, lost, hasRef: () => false };
  }
}

/** One for all processes of a node. */
const serverOf = perLife((life) => new MailServer(life));

/** Local relays and mail catchers offer no login. Nodemailer fails if a server does, and the user and password are blank. */
const PORTS_WITHOUT_LOGIN = [25, 1025];

export interface MailContext {
  readonly store: MailStore;
  /** For the stubs. */
  readonly state: unknown;
}

/** A stub refuses a mail for now with a status from 500 on, and for good with one from 400 on. */
async function askStub({ key, address, stub }: MailHost, mail: Mail, life: Life, state: unknown): Promise<number> {
  try {
    const request = new Request(`http://${address}/`, { method: 'POST', body: JSON.stringify(mail) });
    const status = (await stub?.(request, { state, random: life.random }))?.status ?? 200;
    return status >= 500 ? 451 : status >= 400 ? 550 : 250;
  } catch (error) {
    stopRun(new LightconeError('LC_USAGE', `the stub of ${key} failed: ${String(error)}`, { host: key }, error));
    return 451;
  }
}

function createAdapter(link: AdapterLink, { store, state }: MailContext, host?: MailHost): ClientAdapter {
  const { life } = link;
  const server = serverOf(life.root);
  const deliver = async (mail: Mail): Promise<number> => {
    const status = host === undefined || host.stub === null ? 250 : await askStub(host, mail, life, state);
    if (status === 250) store.add(mail);
    return status;
  };
  const submit = (envelope: Envelope): void => {
    parseMail(envelope).then(
      (mail) => link.toServer(server.requestFor(mail, () => deliver(mail))),
      (error: unknown) => session.resume(`554 The message cannot be read: ${oneLine(String(error), LONGEST_SUBJECT)}`),
    );
  };
  const session = new SmtpSession({
    // A client expects no data within its own write.
    reply: (text) => void life.schedule(0, () => link.toClient(Buffer.from(`${text}\r\n`))),
    submit,
    offersLogin: !PORTS_WITHOUT_LOGIN.includes(link.port),
    quit: () => link.toServer(Buffer.from(QUIT)),
  });
  return {
    fromClient: (data) => session.read(data),
    fromServer(data) {
      // A fault may have cut the answer short.
      const { status } = readHttpMessage(data, 'response');
      if (status !== null) session.resume(`${status} ${status === 250 ? 'OK' : 'The mail is refused'}`);
    },
  };
}

/** `hosts` are the mail servers that the definition names. */
export function createMailRoutes(hosts: readonly MailHost[], context: MailContext): readonly Route[] {
  const server = { node: 'localhost', port: MAIL_PORT, packages: ['nodemailer'] };
  return [
    { ...server, usualPorts: USUAL_PORTS, createAdapter: (link) => createAdapter(link, context) },
    ...hosts.map(
      (host): Route => ({
        ...server,
        usualPorts: [],
        addresses: [host.address],
        createAdapter: (link) => createAdapter(link, context, host),
      }),
    ),
  ];
}
