/** Takes a connection of SMTP from an instance. Each mail is a step, like an outside call. */
import type { Socket } from 'node:net';
import { type Envelope, parseMail, SmtpSession } from '../../experiments/index.ts';
import { MAIL, oneLine, SEND_MAIL } from '../../wire/index.ts';
import { acceptTls, asStep, type GatewayParts } from './http-gateway.ts';
import type { TappedInstance } from './tap.ts';

/** SMTP, with and without TLS; the alternatives of Mailtrap and Amazon SES; MailHog, Mailpit and MailDev. */
export const MAIL_PORTS = [25, 465, 587, 2525, 2465, 2587, 1025];
const PORTS_WITH_TLS = [465, 2465];
/** Local relays and mail catchers offer no login. */
const PORTS_WITHOUT_LOGIN = [25, 1025];
const LONGEST_SUBJECT = 200;

/** `port` is the one that the client means. */
export function acceptMail({ tap, outside, authority }: GatewayParts, instance: TappedInstance, socket: Socket, port: number): void {
  let stream = socket;
  const endHandshake = tap.expectCall(socket);
  const read = (data: Buffer): void => session.read(data);
  const startTls = (): void => {
    stream.off('data', read);
    stream = acceptTls(socket, authority).on('error', () => socket.destroy());
    stream.on('data', read);
  };
  const submit = async (envelope: Envelope): Promise<void> => {
    const link = tap.open(instance, MAIL);
    link.clientPort = socket.remotePort;
    endHandshake();
    const mail = await parseMail(envelope).catch(() => null);
    if (mail === null) {
      tap.links.delete(link);
      return session.resume('554 The message cannot be read');
    }
    const summary = Buffer.from(`to ${mail.to.join(', ')}: "${oneLine(mail.subject, LONGEST_SUBJECT)}"`).toString('latin1');
    const deliver = async () => ({ status: await outside.deliver(mail, port), body: Buffer.alloc(0) });
    const answer = await asStep(tap, link, `${SEND_MAIL} HTTP/1.1\r\n\r\n${summary}`, {
      carryOut: deliver,
      socket,
      outage: { status: 451, body: Buffer.alloc(0) },
    });
    if (answer === null) socket.destroy();
    else session.resume(`${answer.status} ${answer.status === 250 ? 'OK' : 'The mail is refused'}`);
  };
  socket.setNoDelay(true).on('error', () => undefined);
  if (PORTS_WITH_TLS.includes(port)) startTls();
  else socket.on('data', read);
  const session: SmtpSession = new SmtpSession({
    offersLogin: !PORTS_WITHOUT_LOGIN.includes(port),
    reply(text) {
      stream.write(`${text}\r\n`);
      if (text.startsWith('220 Ready') && stream === socket) startTls();
    },
    submit: (envelope) => void submit(envelope),
    quit: () => void stream.end(),
  });
}
