/** The entry point `lightcone/documents`. */
export {
  type DocumentKind,
  /** @deprecated Internal. */
  placeInText,
  readDocument,
  textOf,
} from '../base/node/yaml-document.ts';
