/** The entry point `lightcone/report`. */
export {
  type PageName,
  /** @deprecated Internal. */
  pageTemplate,
} from '../report/node/index.ts';
