import { expect, it } from 'vitest';
import { parseMail } from './parse-mail.ts';
import { type Envelope, SmtpSession } from './smtp-session.ts';

it('the mail server reads commands in pieces of any size, and removes the dots that a client has doubled', () => {
  const statuses: string[] = [];
  const envelopes: Envelope[] = [];
  const session = new SmtpSession({ reply: (text) => statuses.push(text.slice(0, 3)), submit: (each) => envelopes.push(each), quit() {} });
  const lines = ['DATA', 'AUTH LOGIN', 'dQ==', 'cA==', 'mail from: <a@x> SIZE=1', 'RCPT TO:b@x', 'DATA', '..one', '..', '.', 'QUIT', ''];
  for (const character of lines.join('\r\n')) session.read(Buffer.from(character));
  session.resume('250 OK');
  expect(statuses.join(' ')).toBe('220 503 334 334 235 250 250 354 250 221');
  expect(envelopes).toEqual([{ from: 'a@x', to: ['b@x'], content: Buffer.from('.one\r\n.\r\n') }]);
});

it('a mail with only HTML has a text, and links without escapes', async () => {
  const html = '<style>p{}</style><a class=x href="http://x/v?a&#x3D;1&amp;b=2">Go</a> or see https://x/help. <a href="mailto:a@x"></a>';
  const content = Buffer.from(`From: Shop <shop@x>\r\nSubject: =?utf-8?Q?Caf=C3=A9?=\r\nContent-Type: text/html\r\n\r\n${html}`);
  expect(await parseMail({ from: 'bounce@x', to: ['b@x'], content })).toEqual({
    from: 'shop@x',
    to: ['b@x'],
    subject: 'Café',
    text: 'Go or see https://x/help.',
    html,
    links: ['http://x/v?a=1&b=2', 'https://x/help'],
  });
});
