/** Checks the shape of data from another machine. A table must name each field of its type, so a new field cannot go unchecked. */
import { types } from 'node:util';
import { isObject } from '../../../../base/core/index.ts';

export type Shape = (value: unknown) => boolean;

export const text: Shape = (value) => typeof value === 'string';
export const flag: Shape = (value) => typeof value === 'boolean';
export const amount: Shape = (value) => typeof value === 'number' && Number.isFinite(value) && value >= 0;

export const integerIn =
  (least: number, most: number): Shape =>
  (value) =>
    Number.isInteger(value) && (value as number) >= least && (value as number) <= most;

export const optional =
  (shape: Shape): Shape =>
  (value) =>
    value === undefined || shape(value);

export const nullable =
  (shape: Shape): Shape =>
  (value) =>
    value === null || shape(value);

export const listOf =
  (shape: Shape): Shape =>
  (value) =>
    Array.isArray(value) && Array.from(value).every(shape);

export const counts: Shape = (value) => types.isMap(value) && [...value].every(([key, count]) => text(key) && amount(count));

export const recordOf =
  (shape: Shape): Shape =>
  (value) =>
    isObject(value) && Object.values(value).every(shape);

/** An object with these fields and no others. */
export const fields =
  <T>(table: { readonly [field in keyof T]-?: Shape }): Shape =>
  (value) =>
    isObject(value) &&
    Object.keys(value).every((field) => Object.hasOwn(table, field)) &&
    Object.entries<Shape>(table).every(([field, shape]) => shape(value[field]));
