/** The environment variables that the source of a project mentions. */
import { sourceFilesIn, textOfFile } from '../files.ts';

export interface SourceVariables {
  /** Read as `process.env.NAME` at least once without a default value. */
  readonly withoutDefault: ReadonlySet<string>;
  /** All words that look like the name of a variable, because a schema or a helper function may read it. */
  readonly possible: ReadonlySet<string>;
}

const READ = /process\.env(?:\.([A-Za-z]\w*)|\[['"]([A-Za-z]\w*)['"]\])!?(\)?\s*(?:\|\||\?\?|\?(?!\.)|&&|[!=]==?))?/g;
const DESTRUCTURED = /\{([\w\s,:='"]{1,2000})\}\s*=\s*process\.env\b/g;

export function findSourceVariables(folder: string): SourceVariables {
  const [withoutDefault, possible] = [new Set<string>(), new Set<string>()];
  for (const text of sourceFilesIn(folder).map(textOfFile)) {
    if (!/env|config/i.test(text)) continue;
    for (const [word] of text.matchAll(/\b[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\b/g)) possible.add(word);
    for (const [, dotted, indexed = '', fallback] of text.matchAll(READ))
      (fallback === undefined ? withoutDefault : possible).add(dotted ?? indexed);
    for (const [, list = ''] of text.matchAll(DESTRUCTURED))
      for (const part of list.split(','))
        if (!part.includes('=') && /^\s*[A-Z]/.test(part)) withoutDefault.add(part.replace(/:.*/s, '').trim());
  }
  return { withoutDefault, possible: new Set([...possible, ...withoutDefault]) };
}
