export { htmlReport } from './html-report.ts';
export { type PageName, pageTemplate } from './page-template.ts';
