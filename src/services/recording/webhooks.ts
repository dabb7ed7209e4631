/** Recognizes the recorded requests that are webhooks, and reads which object each event is about. */
import { isObject, parseJson } from '../../base/core/index.ts';
import type { Webhook } from '../experiments/index.ts';
import { pathnameOf, type RequestMessage } from './entry.ts';
import { cookiesOf } from './replay/cookies.ts';
import type { PlannedRequest } from './replay/plan.ts';
import { splitWords } from './route-words/words.ts';

const SIGNATURE_HEADER = /signature|hmac|^(svix|webhook)-id$|^x-(\w+-)?(webhook|delivery)|^x-git(hub|lab|ea)-(event|delivery)/;
/** Clients of an API may sign their requests too, but they also send one of these headers. */
const CLIENT_HEADER = /^(authorization|(x-)?api-?key)$/;
/** Excludes paths such as `/webhooks/5`, where the number is the id of a webhook that a user manages. */
const WEBHOOK_ROUTE = /(^|[^a-z])((web)?hooks?|ipn)($|[^a-z])(?!\d+(\/|$))/i;
const EVENT_TYPE = /^(type|event|event (type|name|code)|topic|notification type)$/;
const EVENT_ID = /^((event|notification|message|delivery) )?(id|uuid)$/;
const MEDIA_TYPE = /^(application|audio|font|image|text|video)\//;
const CLOCK = /^(version|revision|sequence( number)?|seq|timestamp|time|ts|date|created|updated|modified)$|\b(at|time|timestamp|version)$/;
/** These times describe the object, and say nothing about the order of its events. */
const OTHER_TIME = /\b(starts?|ends?|expir\w+|due|scheduled|renews|until|next|api)\b/;
/** Matches id fields that name an event's sender or actor, and not its object. */
const PARTY = /(^|[._])(user|actor|sender|author|team|account|app|installation|organization|project|repository|phone_number)[._]?id$/i;
const MAX_DEPTH = 5;

interface Field {
  readonly path: string;
  /** The words of its name, in lower case. */
  readonly name: string;
  readonly value: string;
  readonly depth: number;
}

function fieldsOf(value: unknown, parent = '', depth = 0): readonly Field[] {
  if (Array.isArray(value) && value.length === 1) return fieldsOf(value[0], parent, depth);
  if (!isObject(value) || depth > MAX_DEPTH) return [];
  return Object.entries(value).flatMap(([key, each]) =>
    typeof each === 'string' || typeof each === 'number'
      ? { path: parent + key, name: splitWords(key).join(' '), value: String(each), depth }
      : fieldsOf(each, `${parent}${key}.`, depth + 1),
  );
}

/**
 * The id of the event's payload, such as `data.object.id`, or else the first other id. A bare `id` beside a type names the event.
 * An id beside a `status` field is preferred, because an envelope may have an id of its own.
 * If the event's own id is not recognized, it may be the first id, so the second id is returned too.
 */
function objectIdsIn(fields: readonly Field[], hasType: boolean): readonly string[] {
  const isOfEvent = ({ name, depth }: Field): boolean => EVENT_ID.test(name) && (name.includes(' ') || (depth === 0 && hasType));
  const ids = fields.filter((field) => /\b(id|uuid|number|reference|ref|sku)$/.test(field.name) && !isOfEvent(field));
  const hasStatus = ({ path }: Field): boolean => fields.some((other) => other.path === path.replace(/[^.]*$/, 'status'));
  const rankOf = (field: Field): number =>
    PARTY.test(field.path) ? 2 * MAX_DEPTH : field.name !== 'id' ? MAX_DEPTH + 1 : hasStatus(field) ? -1 : field.depth;
  const [first, second] = ids.toSorted((a, b) => rankOf(a) - rankOf(b) || a.depth - b.depth);
  const mayBeOfEvent = first?.depth === 0 && !fields.some(isOfEvent) && second !== undefined && !PARTY.test(second.path);
  return [first, mayBeOfEvent ? second : undefined].flatMap((field) => field?.value ?? []);
}

/** Returns the evidence that a POST without a login is a webhook, or undefined. */
function signOf({ headers, path }: RequestMessage, top: readonly Field[]): string | undefined {
  const [type, id] = [EVENT_TYPE, EVENT_ID].map((pattern) => top.find(({ name }) => pattern.test(name)));
  const isOfClient = headers.some(([name]) => CLIENT_HEADER.test(name));
  const [header] = headers.find(([name]) => SIGNATURE_HEADER.test(name)) ?? [];
  if (header !== undefined && !isOfClient) return `its header ${header}`;
  // A user may also create an item with an id and a type, but an event's type reads like `order.paid`.
  const isEventType = type !== undefined && !MEDIA_TYPE.test(type.value) && (/\w[./:]\w/.test(type.value) || /event./.test(type.name));
  if (isEventType && id !== undefined && !isOfClient) return `its fields ${id.path} and ${type.path}`;
  const registersHook = top.some(({ name }) => /\b(url|endpoint)$/.test(name));
  return WEBHOOK_ROUTE.test(pathnameOf(path)) && !registersHook ? 'its route' : undefined;
}

/** Returns undefined if the request is not a webhook. A request with a login comes from a user, so it is never a webhook. */
export function findWebhook({ entry: { request }, origins, isRefused, isLogin }: PlannedRequest): Webhook | undefined {
  const hasLogin = cookiesOf(request).size > 0 || [...origins.keys()].some((slot) => slot.startsWith('header authorization'));
  if (request.method !== 'POST' || hasLogin || isRefused || isLogin) return undefined;
  const fields = fieldsOf(parseJson(request.body) ?? Object.fromEntries(new URLSearchParams(request.body)));
  const top = fields.filter(({ depth }) => depth === 0);
  const sign = signOf(request, top);
  // Slack signs a user's command, but never repeats it.
  if (sign === undefined || top.some(({ name }) => name === 'trigger id')) return undefined;
  const clocks = fields.filter(({ name, value }) => CLOCK.test(name) && !OTHER_TIME.test(name) && /^\d/.test(value));
  const hasType = top.some(({ name }) => EVENT_TYPE.test(name));
  return { sign, objectIds: objectIdsIn(fields, hasType), clocks: Object.fromEntries(clocks.map(({ path, value }) => [path, value])) };
}
