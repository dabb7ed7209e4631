/** Turns an outside call into messages, from which a later request may take a token as it does from SMTP mail. No provider's format is built in. */
import { linksIn, textOfHtml } from '../../experiments/index.ts';
import type { HostRequest } from '../../wire/index.ts';
import { pathnameOf, type RecordedMail } from '../entry.ts';
import { splitPath, splitWords } from '../route-words/words.ts';
import type { FoundValue } from './answer-values.ts';
import { isVariable } from './place.ts';
import { rewriteRequest } from './request-values.ts';

/** A longer text is a file. */
const LONGEST_TEXT = 500_000;
const LONGEST_RECIPIENTS = 2000;
const RECIPIENT_FIELD = /(?<!reply )\b(to|b?cc|recipients?|destinations?)\b/;
const SENDING_ROUTE = /send|mail|message|transactional|sms/i;
/** An email address or a phone number. */
const RECIPIENT = /[\w.+'-]+@[\w.-]+|^\+\d{7,15}$/g;
const NOT_CONTENT = /\b(from|sender|source|reply|attachments?|subject|type|charset|api ?key|secret)\b|^body key$/;
const CONTENT_FIELD = /text|html|body|content|value|message/i;

const wordsOf = ({ place }: FoundValue): string => splitWords(place.path).join(' ');
const isHtml = (text: string): boolean => /<(\/[a-z]+|br ?\/?)>/i.test(text);

/** The fields of JSON or of a form. */
function fieldsOfCall({ method, headers, body }: HostRequest): readonly FoundValue[] {
  const fields: FoundValue[] = [];
  const message = { body: typeof body === 'string' ? body : JSON.stringify(body ?? ''), isBinary: false };
  rewriteRequest(
    { ...message, method, origin: '', path: '', headers: [['content-type', headers['content-type'] ?? '']] },
    (value, place) => {
      if (place.kind === 'field' && value.length <= LONGEST_TEXT) fields.push({ value, place });
      return value;
    },
  );
  return fields;
}

/** Empty unless the call names a recipient. The variables of a template are part of the text. */
function mailOf(fields: readonly FoundValue[], route: string): readonly RecordedMail[] {
  const named = fields.filter((field) => RECIPIENT_FIELD.test(wordsOf(field)));
  const recipients =
    named.length > 0 || !SENDING_ROUTE.test(route) ? named : fields.filter(({ place }) => /^(email|phone)/i.test(place.name));
  const to = recipients.flatMap(({ value }) => value.slice(0, LONGEST_RECIPIENTS).match(RECIPIENT) ?? []);
  if (to.length === 0) return [];
  const content = fields.filter((field) => !recipients.includes(field) && !NOT_CONTENT.test(wordsOf(field)));
  const lines = content.map(({ value, place }) =>
    isHtml(value) ? textOfHtml(value).trim() : CONTENT_FIELD.test(place.name) ? value : `${place.name}: ${value}`,
  );
  const [text, html] = [[...new Set(lines)].join('\n'), content.flatMap(({ value }) => (isHtml(value) ? value : [])).join('\n')];
  const subject = fields.find((field) => /\bsubject( data)?$/.test(wordsOf(field)))?.value ?? '(no subject)';
  return [{ via: 'api', to, subject, text, links: linksIn(text, html) }];
}

/** The mail that the call sends, if any, and the call itself with its answer. */
export function messagesOfCall(call: HostRequest): readonly RecordedMail[] {
  const { method, path, body, answer, status } = call;
  const route = [method, ...splitPath(pathnameOf(path)).filter((segment) => !isVariable(segment))].join(' ');
  const text = JSON.stringify({ path, body, answer });
  return [
    ...(status < 400 ? mailOf(fieldsOfCall(call), route) : []),
    { via: 'call', to: [], subject: route, text: text.length > LONGEST_TEXT ? '' : text, links: [] },
  ];
}

export const isMail = ({ via }: RecordedMail): boolean => via !== 'call';
