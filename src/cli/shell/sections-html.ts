/** A report of sections as one HTML page, with a picture below its headline. */
import { escapeXml } from '../../verdicts/report/index.ts';
import { pageTemplate } from '../../verdicts/report/node/index.ts';
import { isNumbered, isText, type ReportVerdict, type Section } from './sections.ts';

const withCode = (text: string): string => escapeXml(text).replace(/`([^`]+)`/g, '<code>$1</code>');

function headlineHtml(headline: string, judged: ReportVerdict | undefined): string {
  if (judged === undefined) return `<h1 class="headline">${withCode(headline)}</h1>`;
  const lines = judged.lines.map((line) => `<span class="verdict ${judged.verdict}">${withCode(line)}</span>`);
  return `<h1 class="headline">${lines.join(' ')} <span class="subject">${withCode(headline)}</span></h1>`;
}

function sectionHtml({ title, table, lines = [] }: Section, index: number): string {
  const classes = table?.head.map((_, i) => (isText(table, i) ? '' : ' class="figure"')) ?? [];
  const cells = (tag: string, row: readonly string[]): string =>
    `<tr>${row.map((cell, i) => `<${tag}${tag === 'th' ? ' scope="col"' : ''}${classes[i]}>${escapeXml(cell)}</${tag}>`).join('')}</tr>`;
  const rows =
    table === undefined
      ? ''
      : `<div class="scrolling" tabindex="0" role="group" aria-label="${escapeXml(title)}"><table><thead>${cells('th', table.head)}</thead><tbody>${table.rows.map((row) => cells('td', row)).join('')}</tbody></table></div>`;
  const kind = lines.every(isNumbered) ? 'ol' : 'ul';
  const items = lines.map((line) => `<li>${withCode(line.replace(/^\d+\. /, ''))}</li>`);
  const list = lines.length === 0 ? '' : `<${kind}>${items.join('')}</${kind}>`;
  return `<section class="card" id="part-${index}"><h2>${withCode(title)}</h2>${rows}${list}</section>`;
}

/** `command` stands beside the brand. `picture` is HTML. */
export function sectionsAsHtml(
  command: string,
  headline: string,
  sections: readonly Section[],
  picture: string,
  verdict?: ReportVerdict,
): string {
  const title = escapeXml(headline);
  const links = sections.map((section, index) =>
    section.isDetail === true ? '' : `<li><a href="#part-${index}">${withCode(section.title)}</a></li>`,
  );
  const navigation = `<nav aria-label="Parts of the page"><ul>${links.join('')}</ul></nav>`;
  const content = [
    `<section class="card">${headlineHtml(headline, verdict)}${picture}</section>`,
    navigation,
    ...sections.map(sectionHtml),
  ];
  const parts: { readonly [name: string]: string } = { COMMAND: command, TITLE: title, CONTENT: content.join('\n') };
  return pageTemplate('plan').replace(/%%LIGHTCONE_(COMMAND|TITLE|CONTENT)%%/g, (_, name: string) => parts[name] ?? '');
}
