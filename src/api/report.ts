/** The entry point `lightcone/report`. */
export {
  type PageName,
  /** @deprecated Internal. */
  pageTemplate,
} from '../verdicts/report/node/index.ts';
