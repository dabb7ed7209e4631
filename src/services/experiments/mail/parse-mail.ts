/** Turns a MIME message into what a test reads. */
import PostalMime from 'postal-mime';
import type { Envelope } from './smtp-session.ts';

/** A mail that a service has sent by SMTP. */
export interface Mail {
  /** The address of the sender, without a name. */
  readonly from: string;
  /** The addresses of all recipients, with those of Cc and Bcc. */
  readonly to: readonly string[];
  readonly subject: string;
  /** Of a mail that has only HTML, that without its tags. */
  readonly text: string;
  /** Empty if it has none. */
  readonly html: string;
  /** The http and https URLs that it links to or mentions, each once. */
  readonly links: readonly string[];
}

const ENTITIES: { readonly [name: string]: string } = { amp: '&', lt: '<', gt: '>', quot: '"', apos: "'", nbsp: ' ' };
const LAST_CODE_POINT = 0x10ffff;
const HREF = /<a\s[^>]*?href\s*=\s*(?:"([^"]*)"|'([^']*)'|([^\s>]+))/gi;
/** Punctuation at its end belongs to the sentence. */
const URL_IN_TEXT = /https?:\/\/[^\s<>"]*[^\s<>"'.,;:!?)\]]/gi;

/** Template engines escape `&`, `=` and `/` within links. */
function decodeEntities(html: string): string {
  return html.replace(/&(?:#(x[\da-f]+|\d+)|(\w+));/gi, (entity, digits: string | undefined, name: string) => {
    if (digits === undefined) return Object.hasOwn(ENTITIES, name) ? (ENTITIES[name] as string) : entity;
    const codePoint = Number(digits.replace(/^x/i, '0x'));
    return codePoint <= LAST_CODE_POINT ? String.fromCodePoint(codePoint) : entity;
  });
}

export const textOfHtml = (html: string): string =>
  decodeEntities(html.replace(/<(head|style|script)\b[\s\S]*?<\/\1>|<!--[\s\S]*?-->|<[^>]*>/gi, ' ')).replace(/\s+/g, ' ');

export function linksIn(text: string, html: string): readonly string[] {
  const targets = [...html.matchAll(HREF)].map((match) => decodeEntities(match.slice(1).join('')).trim());
  const mentioned = [text, textOfHtml(html)].flatMap((each) => each.match(URL_IN_TEXT) ?? []);
  return [...new Set([...targets.filter((target) => /^https?:\/\//i.test(target)), ...mentioned])];
}

export async function parseMail({ from, to, content }: Envelope): Promise<Mail> {
  const parsed = await PostalMime.parse(content);
  const html = parsed.html?.trim() ?? '';
  const text = (parsed.text ?? textOfHtml(html)).trim();
  return { from: parsed.from?.address || from, to, subject: parsed.subject ?? '', text, html, links: linksIn(text, html) };
}
