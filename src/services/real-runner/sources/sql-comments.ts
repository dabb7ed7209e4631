/** The place in the code that sqlcommenter, Rails' query logs or Marginalia have written into a comment of a statement. */
import { join, sep } from 'node:path';
import { percentDecode } from '../../../base/core/index.ts';
import type { Position } from '../../experiments/index.ts';
import { oneLine } from '../../wire/index.ts';

const LONGEST = 200;
/** Strings come first, since a value may look like a comment. */
const STRING_OR_COMMENT = /'(?:[^']|'')*'|\/\*(.*?)\*\//gs;
/** `name='value'` in sqlcommenter, and `name:value` in the older form of Rails. */
const TAG = /(?:^|,)\s*(\w+)(?:='((?:[^'\\]|\\.)*)'|:([^,]*))/g;

type Tags = ReadonlyMap<string | undefined, string>;

function tagsOf(sql: string): Tags {
  const comments = sql.includes('/*') ? Array.from(sql.matchAll(STRING_OR_COMMENT), ([, comment = '']) => comment) : [];
  return new Map(
    comments.flatMap((comment) =>
      // Django's sqlcommenter doubles the percent signs for drivers that format the statement.
      Array.from(
        comment.matchAll(TAG),
        ([, name, quoted, plain = '']) => [name, quoted === undefined ? plain : percentDecode(quoted.replaceAll('%%', '%'))] as const,
      ),
    ),
  );
}

const lineIn = (tags: Tags): string | undefined =>
  (tags.get('source_location') ?? tags.get('line') ?? tags.get('file'))?.replace(/:in .*/s, '');

/** Null unless a comment names a line of a file within `root`. Marginalia begins relative paths with a slash. */
export function positionInComments(sql: string, root: string): Position | null {
  const [, file, line] = /^(.{1,200}?):([1-9]\d*)(?::\d+)?$/.exec(lineIn(tagsOf(sql)) ?? '') ?? [];
  if (file === undefined) return null;
  const path = file.startsWith(root + sep) ? join(file) : join(root, file);
  return path.startsWith(root + sep) ? { path, line: Number(line), column: 1 } : null;
}

export function sourceInComments(sql: string): string | undefined {
  const tags = tagsOf(sql);
  const handler = [tags.get('controller'), tags.get('action')].filter(Boolean).join('#');
  const source = lineIn(tags) || handler || tags.get('job') || tags.get('route');
  return source ? oneLine(source, LONGEST) : undefined;
}
