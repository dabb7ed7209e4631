/**
 * Asks servers that say in JSON over HTTP whether they lead, all at the same time. Where their answer has what, a list of
 * fields says; that of Patroni's REST API comes along.
 */

import { checkFields, type OptionFields } from '../../../../base/core/index.ts';
import type { ServerAddress } from '../../../../clusters/adapters/index.ts';
import type { View } from '../../polling/view.ts';
import { askJsonWithStatus, isUnavailable, type Json, object } from '../ask-json.ts';
import { silenceOf } from '../silence.ts';

/** Each field as a path with dots: `xlog.location`. */
export interface JsonFields {
  readonly path: string;
  readonly role: string;
  /** The values of `role` that mean leader. */
  readonly leads: readonly unknown[];
  readonly epoch?: string;
  /** The paths of the position. The first one that exists is used. */
  readonly position?: readonly string[];
  readonly cluster?: string;
  readonly instance?: string;
}

const JSON_FIELDS: OptionFields<JsonFields> = {
  path: 'refuse',
  role: 'refuse',
  leads: 'refuse',
  epoch: { otherNames: ['term'] },
  position: 'refuse',
  cluster: 'refuse',
  instance: 'refuse',
};

export const patroniFields: JsonFields = {
  path: '/patroni',
  role: 'role',
  leads: ['primary', 'master'],
  epoch: 'timeline',
  cluster: 'database_system_identifier',
  position: ['xlog.location', 'xlog.replayed_location'],
  instance: 'patroni.name',
};

const valueAt = (json: Json, path: string | undefined): unknown =>
  path?.split('.').reduce<unknown>((value, field) => object(value)[field], json);
const at = (json: Json, path: string | undefined): unknown => valueAt(json, path) ?? null;

async function lookAt(server: ServerAddress, fields: JsonFields, timeoutMs: number): Promise<View> {
  const { node } = server;
  const { status, json } = await askJsonWithStatus(server, fields.path, timeoutMs);
  if (typeof json === 'string') return silenceOf(node, json);
  // A follower may answer a health check with 503 and its role.
  return isUnavailable(status) && at(json, fields.role) === null ? silenceOf(node, `HTTP_${status}`) : jsonView(node, json, fields);
}

export function jsonView(node: string, json: Json, fields: JsonFields): View {
  const role = at(json, fields.role);
  const silence = `does not say whether it leads (no ${fields.role})`;
  // An answer without the field is an error message, or the configuration is wrong. With null the server says that it has no role.
  if (role === null) return valueAt(json, fields.role) === null ? { node, silence } : { node, silence, cause: 'watcher' };
  const epoch = at(json, fields.epoch);
  const positions = (fields.position ?? []).map((path) => at(json, path)).filter((position) => position !== null);
  return {
    node,
    cluster: String(at(json, fields.cluster) ?? ''),
    instance: String(at(json, fields.instance) ?? node),
    role: fields.leads.includes(role) ? 'primary' : 'standby',
    heldBack: null,
    receives: true,
    epoch: epoch === null ? null : Number(epoch),
    position: Number(positions[0] ?? 0),
    ...((fields.position ?? []).length > 0 && positions.length === 0 ? { unknown: ['position'] } : {}),
  };
}

/** Returns the view of each server, in the order of the addresses. A server that does not answer within `timeoutMs` is silent. */
export const lookAtJson = (servers: readonly ServerAddress[], fields: JsonFields, timeoutMs: number): Promise<readonly View[]> => {
  checkFields('lookAtJson', fields, JSON_FIELDS);
  return Promise.all(servers.map((server) => lookAt(server, fields, timeoutMs)));
};
