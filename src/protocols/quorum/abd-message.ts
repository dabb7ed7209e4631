/** The messages and journal records of ABD registers. */
import { type Schema, schema, type Value } from '../../base/core/index.ts';

/** The higher count is newer. Of equal counts, the request with the higher session and id wins. */
export interface Version {
  readonly count: number;
  readonly session: number;
  readonly id: number;
  readonly value: Value;
}

/** `task` names the request at the server that works on it. */
export type AbdMessage =
  | { readonly type: 'find'; readonly task: string; readonly key: string }
  | { readonly type: 'found'; readonly task: string; readonly version: Version }
  | { readonly type: 'store'; readonly task: string; readonly key: string; readonly version: Version }
  | { readonly type: 'stored'; readonly task: string };

/** One version, or all. */
export type AbdRecord = readonly { readonly key: string; readonly version: Version }[];

const { text, uint } = schema;
const version = schema.struct<Version>({ count: uint, session: uint, id: uint, value: schema.value });

export const abdMessages: Schema<AbdMessage> = schema.union<AbdMessage>({
  find: schema.struct({ task: text, key: text }),
  found: schema.struct({ task: text, version }),
  store: schema.struct({ task: text, key: text, version }),
  stored: schema.struct({ task: text }),
});

export const abdRecords: Schema<AbdRecord> = schema.list(schema.struct({ key: text, version }));
