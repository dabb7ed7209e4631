/** Lists the values of an answer or a mail that a later request may use. */
import { percentDecode } from '../../../base/core/index.ts';
import { htmlParser } from '../../../base/node/lazy-packages.ts';
import { contentTypeOf, pathnameOf, type RecordedMail, type ResponseMessage } from '../entry.ts';
import { DIGEST_HEADER } from './digests.ts';
import { fieldAt, type Item, isVariable, type Place, topPlace, type Visit } from './place.ts';
import { rewriteName, rewriteText, rewriteUrl, rewriteValue } from './rewrite.ts';
import { parseValueList } from './value-list.ts';

export interface FoundValue {
  readonly value: string;
  readonly place: Place;
}

const PLAIN_HEADER =
  /^(content-(?!location)|access-control|cross-origin|x-ratelimit)|^(date|server|vary|expires|cache-control|connection|keep-alive)$/;
const PLAIN_ATTRIBUTE = /^(class|style|type|rel|role|d|points|viewbox|width|height|method|aria-.*)$/;
const FIELD_ATTRIBUTE = /^(name|value|content)$/;
const URL_ATTRIBUTE = /^(href|src|action|formaction)$/;
export const JSON_WEB_TOKEN = /^eyJ[\w-]+\.(eyJ[\w-]+)\.[\w-]*$/;
/** How a script of Next.js refers to a server action: by an id, which each build changes, and by its name. */
const SERVER_REFERENCE = /createServerReference(?:\\?"\])?\)?\(\\?"([\da-f]{40,})\\?",[^;\n]{0,2000}?, ?\\?"([\w$]+)\\?"\)/g;
const LONGEST_LABEL = 200;

/** Each with its id and its name. */
export const serverActionsIn = (script: string): readonly (readonly [id: string, name: string])[] =>
  Array.from(script.matchAll(SERVER_REFERENCE), ([, id = '', name = '']) => [id, name]);

type Attributes = { readonly [name: string]: string };

const ITEM = /^(a|option|form|button)$/;
const ROW = /^(tr|li|article)$/;
/** A text is part of the labels of so many elements around it. */
const MOST_LABELLED = 8;

interface Element extends Item {
  readonly name: string;
  readonly outerItem: Item | undefined;
}

function visitPage(html: string, visit: Visit, isWanted: (part: string) => boolean): void {
  let [form, select, tag, text] = [topPlace('form'), '', '', ''];
  let item: Place['item'];
  const open: Element[] = [];
  const flushText = (): void => {
    for (const element of open.slice(-MOST_LABELLED)) if (element.label.length < LONGEST_LABEL) element.label += text.trim();
    if (tag !== 'style' && isWanted('text')) rewriteValue(text.trim(), { ...topPlace(`text ${tag}`), kind: 'word' }, visit);
    text = '';
  };
  const visitAttribute = (attribute: string, value: string, { name = '', id = '', type }: Attributes): unknown => {
    if (!isWanted(FIELD_ATTRIBUTE.test(attribute) ? 'form' : tag)) return;
    const place: Place = { ...topPlace(`${tag} ${attribute}`), name: attribute.replace(/^data-/, ''), item };
    if (URL_ATTRIBUTE.test(attribute)) return rewriteUrl(value, place, visit);
    if (attribute === 'name') return rewriteName(value, form, visit);
    if (attribute !== 'value' && attribute !== 'content') return PLAIN_ATTRIBUTE.test(attribute) || rewriteValue(value, place, visit);
    const field = fieldAt(form, tag === 'option' ? select : name || id);
    return rewriteValue(value, { ...field, item, kind: type?.toLowerCase() === 'hidden' ? 'hidden' : 'field' }, visit);
  };
  new (htmlParser().Parser)({
    onopentag(name, attributes) {
      flushText();
      tag = name;
      const row = open.slice(-MOST_LABELLED).findLast((element) => ROW.test(element.name)) ?? open.at(-1);
      open.push({ name, label: '', row, outerItem: item });
      if (ITEM.test(name)) item = open.at(-1);
      if (name === 'select') select = attributes.name ?? '';
      if (name === 'form')
        form = topPlace(`form ${pathnameOf(attributes.action ?? '').replace(/[^/]+/g, (each) => (isVariable(each) ? '*' : each))}`);
      for (const [attribute, value] of Object.entries(attributes)) visitAttribute(attribute, value, attributes);
    },
    ontext(more) {
      text += more;
    },
    onclosetag(name) {
      flushText();
      tag = '';
      item = open.pop()?.outerItem;
      if (name === 'form') form = topPlace('form');
    },
    onend: flushText,
  }).end(html);
}

function collect(walk: (visit: Visit) => void): readonly FoundValue[] {
  const found: FoundValue[] = [];
  const visit: Visit = (value, place) => {
    found.push({ value, place });
    // A client may read the id of its user from a token.
    const claims = JSON_WEB_TOKEN.exec(value)?.[1];
    if (claims !== undefined) rewriteText(Buffer.from(claims, 'base64url').toString(), { ...place, name: 'user' }, visit);
    return undefined;
  };
  walk(visit);
  return found;
}

/** With `places`, the parts of a page that hold none of them are passed over. */
export const valuesOfResponse = (response: ResponseMessage, places?: readonly Place[]): readonly FoundValue[] =>
  parseValueList(response.body) ?? collect(walkerOf(response, places));

export const walkerOf =
  (response: ResponseMessage, places?: readonly Place[]) =>
  (visit: Visit): void => {
    for (const [name, value] of response.headers) {
      const [, cookie, content = ''] = (name === 'set-cookie' && /^([^=]*)=([^;]*)/.exec(value)) || [];
      if (cookie !== undefined) rewriteValue(percentDecode(content), { ...topPlace(`cookie ${cookie}`), name: cookie }, visit);
      else if (!PLAIN_HEADER.test(name) && name !== DIGEST_HEADER) rewriteValue(value, { ...topPlace(`header ${name}`), name }, visit);
    }
    const [{ body, isBinary }, type] = [response, contentTypeOf(response)];
    const actions = type.includes('javascript') ? serverActionsIn(body) : [];
    for (const [id, name] of actions) visit(id, { ...topPlace(`action ${name}`), name });
    if (actions.length > 0 || (isBinary && !type.startsWith('text/'))) return;
    const parts = places && new Set(places.map(({ path }) => path.split(/[ .]/, 1)[0]));
    if (/html|xml/.test(type) && !/^\s*[[{]/.test(body)) visitPage(body, visit, (part) => parts?.has(part) ?? true);
    else rewriteValue(body.trim(), topPlace('body'), visit);
  };

export const valuesOfMail = ({ subject, text, links }: RecordedMail): readonly FoundValue[] =>
  parseValueList(text) ??
  collect((visit) => {
    for (const link of links) rewriteUrl(link, topPlace('link'), visit);
    // A code may be written in two groups.
    rewriteValue(text.trim().replace(/\b(\d{3,4}) (\d{3,4})\b/g, '$1$2'), topPlace('mail'), visit);
    rewriteValue(subject, topPlace('subject'), visit);
  });
