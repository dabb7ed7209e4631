/**
 * Reduces an answer to what the replay needs: its status, its cookies, its redirect, and the values that later requests use, each in its
 * place. The other values in those places become fillers, because the replay finds the item of a list by its position or its label.
 */
import { getOrCreate, isObject, parseJson } from '../../../base/core/index.ts';
import { htmlParser } from '../../../base/node/lazy-packages.ts';
import { type Json, parseExactJson } from '../../database-changes/index.ts';
import { escapeHtml } from '../../redaction/index.ts';
import { contentTypeOf, type Entry, type Header, type ResponseMessage } from '../entry.ts';
import { ERROR_PARAMETER, outlineOfTarget, redirectOf } from '../refusals.ts';
import { jarAfter } from '../replay/cookies.ts';
import type { Origin } from '../replay/origins.ts';
import { type FoundValue, JSON_WEB_TOKEN, serverActionsIn, valuesOfResponse } from '../values/answer-values.ts';
import type { HideContext } from '../values/context-words.ts';
import { fieldAt, isVariable, type Place, topPlace } from '../values/place.ts';
import { rewriteText, rewriteUrl } from '../values/rewrite.ts';
import { formatValueList } from '../values/value-list.ts';

const MOST_DEPTH = 60;
const TOP = topPlace('');

const keyOf = ({ value, place }: FoundValue): string => `${place.name} ${value}`;

class Reducer {
  /** The values that later requests use, and the labels of their items. */
  readonly #used: ReadonlySet<string>;
  readonly #labels: ReadonlySet<string>;
  /** All values in the places of the used values: alone, and by `keyOf`. */
  readonly #values: ReadonlySet<string>;
  readonly #keys: ReadonlySet<string>;
  readonly #names: ReadonlySet<string>;
  readonly #found: readonly FoundValue[];
  readonly #fillers = new Map<string, string>();

  /** `values` are all values of the message. */
  constructor(values: readonly FoundValue[], origins: readonly Origin[], labels: readonly string[]) {
    const paths = new Set(origins.map(({ place }) => place.path));
    const found = values.filter(({ place }) => paths.has(place.path));
    this.#found = found;
    this.#used = new Set(origins.map(({ value }) => value));
    this.#labels = new Set(labels);
    this.#values = new Set(found.map(({ value }) => value));
    this.#keys = new Set(found.map(keyOf));
    this.#names = new Set(origins.map(({ place }) => place.name));
  }

  /** A filler has the form and the length of its value, since the paths and positions of values depend on those. */
  #fillUnused(value: string): string {
    if (this.#used.has(value)) return value;
    const number = String(this.#fillers.size);
    const word = `x${number.replace(/\d/g, (digit) => 'abcdefghij'.charAt(Number(digit)))}`.padStart(Math.min(value.length, 15), 'x');
    const id = `0${number}`.padEnd(/^\d+$/.test(value) ? 0 : value.length, '-x');
    return getOrCreate(this.#fillers, value, () => (isVariable(value) ? id : word));
  }

  #mask(value: string): string {
    return this.#names.has(value) ? value : this.#fillUnused(value);
  }

  /** The stand-in of such a token keeps only its ids. */
  #isInClaims(token: string): boolean {
    const claims = JSON_WEB_TOKEN.exec(token)?.[1];
    return claims !== undefined && this.#holdsValue(Buffer.from(claims, 'base64url').toString(), TOP);
  }

  #holdsValue(text: string, place: Place): boolean {
    let holds = false;
    rewriteText(text, place, (value, at) => {
      holds ||= this.#keys.has(keyOf({ value, place: at })) || this.#isInClaims(value);
      return holds ? value : undefined;
    });
    return holds;
  }

  list(hideContext: HideContext): string {
    return formatValueList(
      this.#found.map(({ value, place }) => {
        const item = place.item && { ...place.item, label: this.#labels.has(place.item.label) ? place.item.label : '' };
        return { value: this.#fillUnused(value), place: { ...hideContext(place), item } };
      }),
    );
  }

  url(text: string, depth = 0): string {
    const masked = rewriteUrl(text.replace(/;jsessionid=[^/?]*/i, ''), TOP, (value, place) => {
      if (place.kind === 'segment') return isVariable(value) ? this.#mask(value) : value;
      return this.text(value, place, depth + 1) ?? '';
    });
    return masked.replace(/(?<=[?&])[^&#=]*=?(&|$|(?=#))/g, '').replace(/[?&#]{1,2}$/, '');
  }

  /** Undefined if nothing of the text is needed. Without `place`, it may have any name. */
  text(value: string, place: Place | null, depth = 0): string | undefined {
    const isWhole = place === null ? this.#values.has(value) : this.#keys.has(keyOf({ value, place }));
    if (isWhole) return this.#mask(value);
    if (depth > MOST_DEPTH || this.#values.size === 0) return undefined;
    if (this.#isInClaims(value)) return value;
    const at = place ?? TOP;
    if (!this.#holdsValue(value, at)) return undefined;
    if (/^\s*[[{"]/.test(value) && parseJson(value) !== undefined) return JSON.stringify(this.#json(parseExactJson(value), at, depth + 1));
    if (/^(https?:\/\/|\/|[\w./-]*\?)\S*$/.test(value)) return this.url(value, depth);
    return this.#words(value, at, depth + 1);
  }

  /** Each word keeps the word before it, which names it. */
  #words(text: string, parent: Place, depth: number): string {
    if (!/[\s"'`<>,;(){}[\]]/.test(text))
      return rewriteText(text, parent, (value, place) => this.text(value, place, depth) ?? this.#mask(value));
    const words: string[] = [];
    let name = '';
    rewriteText(text, parent, (value, place) => {
      const word = this.text(value, place, depth);
      if (word === undefined) return value;
      words.push(...(name === place.name ? [] : [place.name]), word);
      name = isVariable(word) ? place.name : word;
      return value;
    });
    return `${words.join(' ')};`;
  }

  #json(value: Json, place: Place, depth: number): Json | undefined {
    if (value === null || typeof value === 'boolean' || depth > MOST_DEPTH) return undefined;
    if (Array.isArray(value)) {
      const items = value.map((item) => this.#json(item, place, depth + 1)).filter((item) => item !== undefined);
      return items.length === 0 ? undefined : items;
    }
    if (!isObject(value)) {
      const text = this.text(String(value), place, depth);
      return text === String(value) ? value : text;
    }
    const all = Object.entries(value) as [string, Json][];
    const fields = all.flatMap(([key, field]) => {
      const isId = isVariable(key);
      const reduced = this.#json(field, fieldAt(place, key), depth + 1) ?? (isId && this.#values.has(key) ? null : undefined);
      return reduced === undefined ? [] : [[isId ? this.#mask(key) : key, reduced]];
    });
    const labels = all.filter(([, field]) => typeof field === 'string' && this.#labels.has(field));
    return fields.length === 0 ? undefined : Object.fromEntries([...labels, ...fields]);
  }

  #attributes(tag: string, attributes: { readonly [name: string]: string }): string {
    const kept = new Map<string, string>();
    for (const [name, value] of Object.entries(attributes)) {
      const isUrl = /^(href|src|action|formaction)$/.test(name);
      const isNeededUrl = isUrl && (tag === 'form' || this.#holdsValue(value.replace(/^(?!http|\/)/, '/'), TOP));
      const place = /^(value|content|name)$/.test(name) ? null : { ...TOP, name: name.replace(/^data-/, '') };
      const reduced = isNeededUrl ? this.url(value) : this.text(value, place);
      if (reduced !== undefined) kept.set(name, reduced);
    }
    if (kept.has('value') || kept.has('content') || tag === 'select')
      for (const name of ['type', attributes.name ? 'name' : 'id'])
        if (attributes[name] && !kept.has(name)) kept.set(name, attributes[name]);
    return [...kept].map(([name, value]) => ` ${name}="${escapeHtml(value)}"`).join('');
  }

  page(html: string): string {
    const open = [{ tag: '', attributes: '', content: '', label: '' }];
    let [text, textTag] = ['', ''];
    const flushText = (): void => {
      const [element, trimmed] = [open.at(-1) as (typeof open)[number], text.trim()];
      const reduced = textTag === 'style' ? undefined : this.text(trimmed, TOP);
      if (reduced !== undefined)
        element.content +=
          textTag === 'script'
            ? `<script>${reduced.replaceAll('</', '<\\/')}</script>`
            : textTag === ''
              ? `<br>${escapeHtml(reduced)}`
              : `<${textTag}>${escapeHtml(reduced)}</${textTag}>`;
      element.label += trimmed;
      text = '';
    };
    new (htmlParser().Parser)({
      onopentag: (tag, attributes) => {
        flushText();
        textTag = tag;
        open.push({ tag, attributes: this.#attributes(tag, attributes), content: '', label: '' });
      },
      ontext: (more) => {
        text += more;
      },
      onclosetag: () => {
        flushText();
        textTag = '';
        if (open.length === 1) return;
        const { tag, attributes, content, label } = open.pop() as (typeof open)[number];
        const parent = open.at(-1) as (typeof open)[number];
        const isContainer = tag === 'form' || tag === 'select';
        const isNeeded = isContainer ? content !== '' || /\d/.test(attributes) : attributes !== '';
        const shown = /^(a|option)$/.test(tag) && this.#labels.has(label) ? escapeHtml(label) : '';
        if (isNeeded) parent.content += `<${tag}${attributes}>${isContainer ? content : shown}</${tag}>`;
        if (!isContainer) parent.content += content;
        parent.label += label;
      },
      onend: flushText,
    }).end(html);
    return open[0]?.content ?? '';
  }
}

/** The used values and their fillers as a plain list, without any other text of the message. */
export const reduceToList = (
  values: readonly FoundValue[],
  origins: readonly Origin[],
  labels: readonly string[],
  hideContext: HideContext,
): string => new Reducer(values, origins, labels).list(hideContext);

/** `origins` are the values of the answer that later requests use. Of the labels of their items, only `labels` stay. */
export function reduceAnswer({ response, startedMs }: Entry, origins: readonly Origin[], labels: readonly string[]): ResponseMessage {
  const reducer = new Reducer(origins.length === 0 ? [] : valuesOfResponse(response), origins, labels);
  const type = contentTypeOf(response);
  const jar = jarAfter(new Map(), response, startedMs);
  const reduceTarget = (target: string, reduced = outlineOfTarget(target)): string =>
    ERROR_PARAMETER.test(target) && !ERROR_PARAMETER.test(reduced) ? `${reduced}${reduced.includes('?') ? '&' : '?'}error` : reduced;
  const reduceHeader = ([name, value]: Header): string | undefined => {
    if (name === 'content-type') return value;
    const [cookie = ''] = value.split('=', 1);
    if (name === 'set-cookie') return `${cookie}=${jar.get(cookie) ?? '; Max-Age=0'}`;
    const reduced = reducer.text(value, { ...TOP, name });
    return /(location|redirect)$/.test(name) ? reduceTarget(value, reduced) : reduced;
  };
  const headers = response.headers.flatMap((header): Header[] => {
    const value = reduceHeader(header);
    return value === undefined ? [] : [[header[0], value]];
  });
  // A redirect that the body names moves to a header.
  const target = redirectOf(response);
  if (target !== undefined && redirectOf({ ...response, body: '' }) === undefined)
    headers.push(['x-action-redirect', outlineOfTarget(target)]);
  const reduceBody = (body: string): string => {
    const actions = type.includes('javascript') ? serverActionsIn(body) : [];
    if (actions.length > 0) return actions.map(([id, name]) => `createServerReference("${id}",0,"${name}");`).join('');
    return /html|xml/.test(type) && !/^[[{]/.test(body) ? reducer.page(body) : (reducer.text(body, TOP) ?? '');
  };
  return { status: response.status, headers, body: origins.length === 0 ? '' : reduceBody(response.body.trim()), isBinary: false };
}
