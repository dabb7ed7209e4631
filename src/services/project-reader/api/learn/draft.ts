/** A request in the making: each field has several possible values, and the service's refusals choose among them. */

import { flatten, isPasswordName, splitWords } from '../../../recording/index.ts';
import type { Encoding, Endpoint, Parameter, Property, Shape } from '../source/source.ts';
import { apply, type Expression, ID, listExpressions, literal, ROUND, reference, text } from '../workflow/expressions.ts';
import type { Answer } from '../workflow/interpreter.ts';
import { type NamedValue, serializeForm, serializeParameters } from '../workflow/serialize.ts';
import type { Call } from '../workflow/workflow.ts';
import { type Complaint, correctShape, findMissingHeader, forbidsField, isConflict, readComplaints } from './complaints.ts';
import { concernsAccount, isGraphql, pathWords } from './roles.ts';
import { exampleOf, guessType, isEmailField, isUsernameField, proposeValues, type ValueContext } from './values.ts';

export interface FieldInfo extends Property {
  readonly place: Parameter['place'] | 'body';
  /** The name of the object that holds it, or empty. */
  readonly holder: string;
}

/** The values that a field gets from accounts and earlier answers. Null if it is no such field; empty if it is, but none is known. */
export type Linker = (field: FieldInfo) => Promise<readonly Expression[] | null>;

/** Who sends a request. */
export interface Actor {
  /** The name of an account. Null: a new client. */
  readonly root: string | null;
  readonly headers?: Call['headers'];
}

interface Field extends FieldInfo {
  shape: Shape;
  required: boolean;
  isIncluded: boolean;
  /** The service has said that it does not want the field. */
  isForbidden: boolean;
  /** How many of the values are links. Null if it is no field for links. */
  linkCount: number | null;
  values: readonly Expression[];
  choice: number;
  /** The properties of an object, the items of a tuple, or the one item of an array. */
  children: Field[];
}

const MAX_FIELDS = 200;
const MAX_ITEMS = 20;
const SET_BY_SERVICE = /^(id|uuid|v|(created|updated|deleted|modified)(at|on|by|date)?|parent(id)?)$/;

const FILE_NAME = /\b(file|image|avatar|photo|picture|attachment|document|logo|cover)s?\b/;

const listAll = (fields: readonly Field[]): Field[] => fields.flatMap((field) => [field, ...listAll(field.children)]);
const listSent = (fields: readonly Field[]): Field[] =>
  fields.flatMap((field) => (field.isIncluded ? [field, ...listSent(field.children)] : []));
const varies = (value: Expression | undefined): boolean => listExpressions(value, 'variable').length > 0;
const isFile = ({ shape }: Field): boolean => (shape.items ?? shape).type === 'file';

export class Draft {
  readonly #endpoint: Endpoint;
  readonly #link: Linker;
  readonly #context: ValueContext;
  readonly #parameters: Field[] = [];
  #body: Field | null = null;
  #encoding: Encoding;
  #mediaType: string | undefined;
  #fieldCount = 0;
  /** The changes to try when a refusal names no field. Each returns whether it changed anything. */
  readonly #variations = [
    () => this.#includeOptional(true),
    () => this.#includeOptional(false),
    () => this.#useExamples(),
    () => this.#usePlainBody(),
  ];

  private constructor(endpoint: Endpoint, link: Linker) {
    this.#endpoint = endpoint;
    this.#link = link;
    const isUpdate = endpoint.method === 'PUT' || endpoint.method === 'PATCH' || / (update|edit) /.test(pathWords(endpoint));
    this.#context = { key: isUpdate ? ID : ROUND, isUpdate };
    this.#encoding = endpoint.body?.encoding ?? 'json';
    this.#mediaType = endpoint.body?.mediaType;
  }

  get basePaths(): readonly string[] {
    return this.#endpoint.basePaths ?? [];
  }

  static async create(endpoint: Endpoint, link: Linker): Promise<Draft> {
    const draft = new Draft(endpoint, link);
    for (const parameter of endpoint.parameters) {
      const isWanted = parameter.required || (endpoint.method !== 'GET' && parameter.place === 'query' && endpoint.body === null);
      draft.#parameters.push(await draft.#createField({ ...parameter, holder: '' }, isWanted));
    }
    if (endpoint.body !== null) await draft.#createBody(endpoint.body.shape);
    // Chromium does not record a form that has a file.
    if (draft.#encoding === 'multipart' && draft.#body?.children.length === 0)
      await draft.#addFile(FILE_NAME.exec(pathWords(endpoint))?.[1] ?? 'file');
    return draft;
  }

  async #createBody(shape: Shape): Promise<Field> {
    const mayBeScalar = this.#encoding === 'raw' || (this.#encoding === 'json' && shape.type !== 'unknown');
    const known: Shape = mayBeScalar || shape.type === 'array' || shape.type === 'object' ? shape : { type: 'object' };
    this.#body = await this.#createField({ name: '', shape: known, required: true, place: 'body', holder: '' }, true);
    return this.#body;
  }

  async #createField(info: FieldInfo, isWanted: boolean): Promise<Field> {
    const field: Field = { ...info, isIncluded: false, isForbidden: false, linkCount: null, values: [], choice: 0, children: [] };
    this.#fieldCount++;
    if (!isWanted || this.#fieldCount > MAX_FIELDS) return field;
    await this.#fill(field);
    const isEmpty = field.values.length === 0 && !field.children.some(({ isIncluded }) => isIncluded);
    const lacksLink = [field, ...listSent(field.children)].some(({ linkCount }) => linkCount === 0);
    field.isIncluded = field.required || (!lacksLink && !isEmpty);
    return field;
  }

  /** Whether the first request has this optional field. */
  #wants({ name, shape }: Property, holder: Field): boolean {
    const siblings = holder.shape.properties ?? [];
    if (holder.name !== '' && flatten(name) === 'id') return true;
    if (SET_BY_SERVICE.test(flatten(name))) return false;
    const isCredential = isPasswordName(name) || isEmailField(name, shape) || isUsernameField(name);
    const isAbout = / (password|email|username) /.test(pathWords(this.#endpoint));
    // An update of these would lock the account out.
    const isRisky =
      (isCredential && !isAbout) || (concernsAccount(this.#endpoint) && /^(roles?|status|(is)?(active|admin))$/.test(flatten(name)));
    if (this.#context.isUpdate && isRisky && siblings.length > 2) return false;
    // A schema that is made from a model has the model's relations as well.
    const isNested = (one: Shape): boolean => (one.items ?? one).type === 'object';
    if (isNested(shape) && !/items$/i.test(name) && siblings.some((sibling) => !isNested(sibling.shape))) return false;
    const isLinkOrFile = /^ids?$/.test(splitWords(name).at(-1) ?? '') || (shape.items ?? shape).type === 'file';
    return this.#context.isUpdate || isLinkOrFile || !siblings.some(({ required }) => required);
  }

  async #fill(field: Field): Promise<void> {
    // NestJS describes a union such as `number | string` as an object.
    if (field.shape.type === 'object' && !field.shape.properties?.length && /^id$|Id$|_id$/.test(field.name))
      field.shape = { type: 'unknown' };
    const { name, shape, place } = field;
    const type = shape.type === 'unknown' && place === 'body' ? guessType(name) : shape.type;
    field.children = [];
    field.choice = 0;
    if (type === 'array' && shape.prefixItems !== undefined) {
      const length = Math.max(shape.prefixItems.length, Math.min(shape.min ?? 0, MAX_ITEMS));
      for (const item of Array.from({ length }, (_, i) => shape.prefixItems?.[i] ?? shape.items).slice(0, shape.max))
        field.children.push(await this.#createField({ ...field, shape: item ?? { type: 'string' }, required: true }, true));
    } else if (type === 'array') {
      const item = {
        ...field,
        shape: shape.items ?? { type: 'unknown' as const, choices: shape.choices },
        required: field.required && shape.example === undefined,
      };
      const isKnownEmpty = shape.example !== undefined && (shape.items?.type ?? 'unknown') === 'unknown';
      field.children = [
        await this.#createField(
          { ...item, shape: item.shape.type === 'unknown' ? { ...item.shape, type: 'string' } : item.shape },
          !isKnownEmpty,
        ),
      ];
    } else if (type === 'object') {
      for (const property of shape.properties ?? [])
        field.children.push(
          await this.#createField({ ...property, place, holder: name }, property.required || this.#wants(property, field)),
        );
    } else {
      const links = shape.choices === undefined && type !== 'boolean' && type !== 'file' ? await this.#link(field) : null;
      field.linkCount = links?.length ?? null;
      const madeUp = proposeValues(name, shape, this.#context);
      const example = exampleOf(shape);
      const forLink = [...(example === undefined ? [] : [literal(example)]), literal(type === 'string' ? '1' : 1), ...madeUp.slice(0, 1)];
      field.values = links === null ? madeUp : [...links, ...(isPasswordName(name) ? [] : forLink)];
    }
  }

  get #roots(): Field[] {
    return [...this.#parameters, ...(this.#body === null ? [] : [this.#body])];
  }

  /** The scalar fields that are sent, with their values. */
  listValues(): (FieldInfo & { readonly value: Expression })[] {
    return listSent(this.#roots).flatMap((field) => (field.values.length === 0 ? [] : { ...field, value: this.#valueOf(field) }));
  }

  /** The required fields that need a value from an earlier answer, and have none. */
  listUnlinked(): string[] {
    return listSent(this.#roots).flatMap(({ name, linkCount }) => (linkCount === 0 ? name : []));
  }

  #valueOf(field: Field): Expression {
    if (field.values.length > 0) return field.values[field.choice] as Expression;
    const sent = field.children.filter(({ isIncluded }) => isIncluded);
    if (field.shape.prefixItems !== undefined) return { kind: 'list', items: sent.map((item) => this.#valueOf(item)) };
    if (field.shape.type !== 'object') return { kind: 'list', items: sent.flatMap((item) => this.#listItems(item, field.shape.min ?? 1)) };
    if (field === this.#body && (this.#encoding === 'form' || this.#encoding === 'multipart'))
      return serializeForm(sent.map((child) => this.#withValue(child)));
    return { kind: 'object', fields: sent.map((child) => [child.name, this.#valueOf(child)]) };
  }

  #withValue(field: Field): NamedValue {
    return { name: field.name, value: this.#valueOf(field), serialization: field.serialization };
  }

  /** The items of an array that needs at least `min`. They differ as far as there are values. */
  #listItems(item: Field, min: number): Expression[] {
    const count = Math.min(Math.max(min, 1), MAX_ITEMS);
    return Array.from({ length: count }, (_, index) => item.values[item.choice + index] ?? this.#valueOf(item));
  }

  #buildBody(): Pick<Call, 'body' | 'headers'> {
    if (this.#body === null) return { body: null, headers: [] };
    const value = this.#valueOf(this.#body);
    // A client sends a string as it is.
    const isJsonScalar = this.#encoding === 'json' && this.#body.values.length > 0;
    const mediaType = this.#mediaType ?? (isJsonScalar ? 'application/json' : undefined);
    return {
      body: isJsonScalar ? { encoding: 'raw', value: apply('json', value) } : { encoding: this.#encoding, value },
      headers: mediaType === undefined ? [] : [['content-type', literal(mediaType)]],
    };
  }

  /** A cookie that the service sets itself, such as a session, is left to the client. */
  build(basePath: string, actor: Actor, isSetByService: (cookie: string) => boolean = () => false): Call {
    const parameters = this.#parameters.flatMap((field) => {
      const { name, place, isIncluded } = field;
      return !isIncluded || place === 'body' || (place === 'cookie' && isSetByService(name)) ? [] : { ...this.#withValue(field), place };
    });
    const { target, headers } = serializeParameters(this.#endpoint.path, parameters);
    const content = this.#buildBody();
    return {
      actor: actor.root === null ? null : reference(actor.root),
      method: this.#endpoint.method,
      target: text(basePath, target),
      headers: [...headers, ...content.headers, ...(actor.headers ?? [])],
      body: content.body,
      ...(isGraphql(this.#endpoint) && { isGraphql: true }),
    };
  }

  async #include(field: Field): Promise<boolean> {
    if (field.isIncluded || field.isForbidden) return false;
    if (field.values.length === 0 && field.children.length === 0) await this.#fill(field);
    field.isIncluded = true;
    return true;
  }

  async #includeOptional(isIncluded: boolean): Promise<boolean> {
    const optional = listAll(this.#body?.children ?? []).filter((field) => !field.required && field.isIncluded !== isIncluded);
    const isKept = (field: Field): boolean =>
      listSent(field.children).some(({ required }) => required) && this.#body?.children.length === 1;
    let hasChanged = false;
    for (const field of optional) {
      if (isIncluded ? SET_BY_SERVICE.test(flatten(field.name)) : isKept(field)) continue;
      if (isIncluded) await this.#include(field);
      field.isIncluded = isIncluded && field.isIncluded && field.linkCount !== 0;
      hasChanged ||= field.isIncluded === isIncluded;
    }
    // An update of nothing would test nothing.
    const first = optional.find((field) => field.values.length > 0 && field.linkCount === null && !field.isForbidden);
    if (!isIncluded && first !== undefined && listSent(this.#body?.children ?? []).length === 0) first.isIncluded = true;
    return hasChanged;
  }

  async #useExamples(): Promise<boolean> {
    const fields = listAll(this.#roots).filter(
      (field) => field.values.length > 0 && !field.linkCount && exampleOf(field.shape) !== undefined,
    );
    for (const field of fields) {
      field.values = [literal(exampleOf(field.shape) ?? null), ...field.values];
      field.choice = 0;
      if (field.place === 'body' && field.linkCount === null) await this.#include(field);
    }
    return fields.length > 0;
  }

  /** For a description that is wrong about the media type or the styles of the body. */
  async #usePlainBody(): Promise<boolean> {
    if (this.#body === null) return false;
    const { shape, values, children } = this.#body;
    if (this.#mediaType === undefined && values.length === 0 && !children.some(({ serialization }) => serialization)) return false;
    this.#mediaType = undefined;
    if (this.#encoding === 'raw') this.#encoding = 'json';
    const properties = shape.properties?.map((property) => ({ ...property, serialization: undefined }));
    await this.#createBody(values.length > 0 ? { type: 'object' } : { ...shape, properties });
    return true;
  }

  /** Adds a field that the source does not describe. */
  async #add(path: readonly string[]): Promise<Field | undefined> {
    if (this.#endpoint.method === 'GET') {
      const info = { name: path.at(-1) as string, shape: { type: 'unknown' }, required: true, place: 'query', holder: '' } as const;
      this.#parameters.push(await this.#createField(info, false));
      return this.#parameters.at(-1);
    }
    let holder = this.#body ?? (await this.#createBody({ type: 'object' }));
    for (const name of path) {
      await this.#include(holder);
      if (holder.shape.type === 'array') holder = holder.children[0] ?? holder;
      if (holder.shape.type !== 'object') Object.assign(holder, { shape: { type: 'object' }, values: [], children: [], linkCount: null });
      holder.isIncluded = true;
      let field = holder.children.find((child) => child.name === name);
      if (field === undefined) {
        const type = this.#encoding === 'multipart' && FILE_NAME.test(splitWords(name).at(-1) ?? '') ? 'file' : 'unknown';
        field = await this.#createField({ name, shape: { type }, required: true, place: 'body', holder: holder.name }, false);
        holder.children.push(field);
      }
      holder = field;
    }
    return holder;
  }

  #find(path: readonly string[]): Field | undefined {
    const named = listAll(this.#roots).filter(({ name }) => flatten(name) === flatten(path.at(-1) ?? ''));
    return named.find(({ holder }) => holder === (path.at(-2) ?? '')) ?? (path.length > 1 ? undefined : named[0]);
  }

  /** Moves to the next value that `accepts`. The fields for a password and its confirmation move together. */
  #advance(field: Field, accepts: (value: Expression) => boolean = () => true): boolean {
    const next = field.values.findIndex((value, index) => index > field.choice && accepts(value));
    if (next === -1) return field.shape.type !== 'object' && field.children.some((item) => this.#advance(item, accepts));
    const twins = isPasswordName(field.name) ? listAll(this.#roots).filter(({ values }) => values[0] === field.values[0]) : [field];
    for (const twin of twins) twin.choice = next;
    return true;
  }

  async #answerComplaint(complaint: Complaint, isDuplicate: boolean): Promise<boolean> {
    const isForbidden = forbidsField(complaint);
    const isMissing = /required|missing|empty|must be|null|blank|expected/i.test(complaint.text) && !isForbidden;
    const field = this.#find(complaint.path) ?? (isMissing ? await this.#add(complaint.path) : undefined);
    if (field === undefined || field.isForbidden) return false;
    if (isForbidden && field.place !== 'path') {
      Object.assign(field, { isForbidden: true, isIncluded: false });
      return true;
    }
    if (isDuplicate) return !varies(field.values[field.choice]) && this.#advance(field, varies);
    const shape = correctShape(field.shape, complaint);
    const isCorrected = JSON.stringify(shape) !== JSON.stringify(field.shape) && !(field.linkCount && shape.type === field.shape.type);
    if (isCorrected) {
      field.shape = shape.type === 'array' && shape.choices ? { ...shape, items: { type: 'string', choices: shape.choices } } : shape;
      field.values = [];
      await this.#fill(field);
      if (shape.type === 'string' && field.linkCount) field.values = field.values.map((value) => text(value));
    }
    if (!field.isIncluded) field.required = true;
    if ((await this.#include(field)) || isCorrected) return true;
    for (const child of field.children) if (await this.#include(child)) return true;
    if ((field.required || field.choice < 1) && this.#advance(field)) return true;
    if (field.required) return false;
    Object.assign(field, { isForbidden: true, isIncluded: false });
    return true;
  }

  /** Changes what the refusal complains about. Returns false if there is nothing to change. */
  async repair(answer: Answer): Promise<boolean> {
    const all = listAll(this.#roots);
    if (answer.status === 415 || /multipart|no file|file is required|upload a file/i.test(answer.text)) {
      if (await this.#changeEncoding(answer)) return true;
    }
    if (await this.#addHeader(answer)) return true;
    const isDuplicate = isConflict(answer);
    let hasChanged = false;
    for (const complaint of readComplaints(answer, all.map(({ name }) => name).filter(Boolean)))
      hasChanged = (await this.#answerComplaint(complaint, isDuplicate)) || hasChanged;
    if (hasChanged || !isDuplicate) return hasChanged;
    const fixed = listSent(this.#roots).filter(
      (field) => !field.linkCount && field.shape.type === 'string' && !varies(field.values[field.choice]),
    );
    return fixed.filter((field) => this.#advance(field, varies)).length > 0;
  }

  async #addHeader(answer: Answer): Promise<boolean> {
    const name = findMissingHeader(answer);
    if (name === undefined) return false;
    const known = this.#parameters.find((field) => field.place === 'header' && field.name.toLowerCase() === name.toLowerCase());
    if (known !== undefined) return this.#include(known);
    this.#parameters.push(await this.#createField({ name, shape: { type: 'string' }, required: true, place: 'header', holder: '' }, true));
    return true;
  }

  async #changeEncoding({ text: message }: Answer): Promise<boolean> {
    if (this.#encoding !== 'multipart' && (await this.#usePlainBody())) return true;
    const wanted = /multipart|file/i.test(message) ? 'multipart' : this.#encoding === 'json' ? 'form' : 'json';
    if (wanted === this.#encoding || this.#endpoint.method === 'GET' || this.#body?.shape.type === 'array') return false;
    this.#encoding = wanted;
    if (wanted === 'multipart' && !listAll(this.#roots).some(isFile)) await this.#addFile(FILE_NAME.exec(message)?.[1] ?? 'file');
    return true;
  }

  async #addFile(name: string): Promise<void> {
    const field = await this.#add([name]);
    if (field === undefined) return;
    field.shape = { type: 'file' };
    await this.#fill(field);
    field.isIncluded = true;
  }

  /** Tries the next link of some field. */
  varyLinks(): boolean {
    const field = listSent(this.#roots).findLast(({ name, choice, linkCount }) => choice + 1 < (linkCount ?? 0) && !isPasswordName(name));
    return field !== undefined && this.#advance(field);
  }

  /** After all links have failed, the first are again the likeliest. */
  resetLinks(): void {
    for (const field of listAll(this.#roots)) if (field.linkCount && !isPasswordName(field.name)) field.choice = 0;
  }

  /** Makes a change without a hint from the service. Returns false if none is left. */
  async vary(): Promise<boolean> {
    if (this.#body === null && this.#endpoint.method !== 'GET') return (await this.#createBody({ type: 'object' })).isIncluded;
    for (let variation = this.#variations.shift(); variation !== undefined; variation = this.#variations.shift())
      if (await variation()) return true;
    return false;
  }
}
