/** What a service has printed or sent is data. It must not move the cursor, reverse the text, begin a line of a report or command a CI runner. */

const CONTROLS = /[\p{Cc}\p{Bidi_Control}\u2028\u2029]+/gu;
// biome-ignore lint/suspicious/noControlCharactersInRegex: a colour code begins with ESC
const COLOUR_CODE = /\u001b\[[\d;]*m/g;
/** GitHub's runner obeys `::name::` at the start of a line, after any indentation. */
const WORKFLOW_COMMAND = /^([^\S\n]*:)(?=:[a-z].*::)/gim;
/** It obeys `##[name]` anywhere in a line, as Azure Pipelines does with `##vso[name]`. */
const LOGGING_COMMAND = /##(?=(?:vso)?\[)/g;

/** Removes colour codes, and replaces line breaks and all other control characters by a space. */
export const oneLine = (text: string): string => text.replace(COLOUR_CODE, '').replace(CONTROLS, ' ');

/** Like `oneLine`, but line feeds and tabs stay. */
export const withoutControls = (text: string): string => text.replace(/[^\n\t]+/g, oneLine);

/** For finished output. It has to come last, because wrapping can move any word to the start of a line. */
export const plainText = (text: string): string => withoutControls(text).replace(WORKFLOW_COMMAND, '$1 ').replace(LOGGING_COMMAND, '## ');

/** Indents all lines but the first, so that none passes for a line of the report around them. */
export const indentRest = (text: string): string => text.replace(/\n(?=.)/g, '\n  ');

const escapeUnicode = (char: string): string => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`;

/** Indented JSON that is safe to print. Its values are unchanged: it only escapes more than `JSON.stringify` does. */
export const plainJson = (value: unknown): string =>
  JSON.stringify(value, null, 2)
    .replace(CONTROLS, (controls) => controls.replace(/[^\n]/g, escapeUnicode))
    .replace(LOGGING_COMMAND, `#${escapeUnicode('#')}`);
