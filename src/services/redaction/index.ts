/** The encodings of a secret, and the search for secrets in a text. */
export { ENCODINGS, type Encode, escapeHtml, LOSSLESS_ENCODINGS, NESTED_ENCODINGS } from './encodings.ts';
export { createSecretReplacer, escapePattern, type SecretMatch, SHORTEST_WITHIN_WORD } from './secret-replacer.ts';
