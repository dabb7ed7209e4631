/** The entry point `lightcone/report`. */
export { type PageName, pageTemplate } from '../report/node/index.ts';
