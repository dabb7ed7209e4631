/** The entry point `lightcone/documents`. */
export { type DocumentKind, placeInText, readDocument, textOf } from '../documents/index.ts';
