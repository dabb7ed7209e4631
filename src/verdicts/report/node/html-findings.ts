/** The findings of a search as one self-contained HTML file. It is the page of a report, with JSON as its data. */
import { escapeXml, type FindingsPage, plural } from '../index.ts';
import { fillTemplate } from './html-report.ts';
import { pageTemplate } from './page-template.ts';

export function htmlFindings(page: FindingsPage): string {
  const { title, verdict, findings, review } = page;
  const found = findings.length === 0 ? verdict.toUpperCase() : plural(findings.length, 'finding');
  const heading = `${title}: ${found}${review.length === 0 ? '' : `; ${review.length} to review`}`;
  const items = findings.map(({ name, headline }) => `<li>${escapeXml(`${name}: ${headline}`)}</li>`);
  return fillTemplate(pageTemplate('template'), {
    // Without a `<`, no text can close the element that holds it.
    DATA: JSON.stringify(page).replaceAll('<', '\\u003c'),
    TITLE: escapeXml(heading),
    SUMMARY: `<h1>${escapeXml(heading)}</h1><ol>${items.join('')}</ol>`,
  });
}
