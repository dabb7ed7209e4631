/** Values with their places, as the saved text of an answer or a mail. */
import { groupBy, parseJson } from '../../../base/core/index.ts';
import type { FoundValue } from './answer-values.ts';

const PREFIX = 'lightcone values: ';
const KINDS = ['field', 'hidden', 'segment', 'word'] as const;

/** Leaves out the repetitions of a value at one path. */
export function formatValueList(values: readonly FoundValue[]): string {
  const distinct = [...groupBy(values, ({ value, place }) => JSON.stringify([place.path, value])).values()].flatMap((alike) =>
    alike.slice(0, 1),
  );
  return (
    PREFIX +
    JSON.stringify(
      distinct.map(({ value, place }) => [
        value,
        place.path,
        place.name,
        place.owner,
        place.kind,
        place.item?.name ?? '',
        ...(place.item?.label ? [place.item.label] : []),
      ]),
    )
  );
}

export const isValueList = (text: string): boolean => text.startsWith(PREFIX);

/** Returns null for any other text. */
export function parseValueList(text: string): readonly FoundValue[] | null {
  const rows = isValueList(text) ? parseJson(text.slice(PREFIX.length)) : null;
  if (!Array.isArray(rows)) return null;
  return rows.map((row: unknown) => {
    const [value = '', path = '', name = '', owner = '', kind, element = '', label = ''] = [row].flat().map(String);
    return {
      value,
      place: { path, name, owner, kind: KINDS.find((known) => known === kind) ?? 'field', item: { label, name: element } },
    };
  });
}
