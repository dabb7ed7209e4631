export { htmlFindings } from './html-findings.ts';
export { htmlReport, packReport } from './html-report.ts';
export { labSite, type Site } from './lab-site.ts';
export { type PageName, pageTemplate } from './page-template.ts';
export { type LabServer, serveSite } from './site-server.ts';
