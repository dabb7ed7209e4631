/** The place in the code that sqlcommenter, Rails' query logs or Marginalia have written into a comment of a statement. */
import { percentDecode } from '../../core/index.ts';
import { oneLine } from '../../traffic/index.ts';

const LONGEST = 200;
/** Strings come first, since a value may look like a comment. */
const STRING_OR_COMMENT = /'(?:[^']|'')*'|\/\*(.*?)\*\//gs;
/** `name='value'` in sqlcommenter, and `name:value` in the older form of Rails. */
const TAG = /(?:^|,)\s*(\w+)(?:='((?:[^'\\]|\\.)*)'|:([^,]*))/g;

export function sourceInComments(sql: string): string | undefined {
  const comments = sql.includes('/*') ? Array.from(sql.matchAll(STRING_OR_COMMENT), ([, comment = '']) => comment) : [];
  const tags = new Map(
    comments.flatMap((comment) =>
      // Django's sqlcommenter doubles the percent signs for drivers that format the statement.
      Array.from(
        comment.matchAll(TAG),
        ([, name, quoted, plain = '']) => [name, quoted === undefined ? plain : percentDecode(quoted.replaceAll('%%', '%'))] as const,
      ),
    ),
  );
  const line = (tags.get('source_location') ?? tags.get('line') ?? tags.get('file'))?.replace(/:in .*/s, '');
  const handler = [tags.get('controller'), tags.get('action')].filter(Boolean).join('#');
  const source = line || handler || tags.get('job') || tags.get('route');
  return source ? oneLine(source, LONGEST) : undefined;
}
