/** The answer to a plan as one HTML page: a map of its nodes and clients, and the same sections as the text. */
import type { Plan } from '../../planner/index.ts';
import { escapeXml } from '../../report/index.ts';
import { pageTemplate } from '../../report/node/index.ts';
import { isNumbered, type Section } from '../shell/sections.ts';
import { planMap } from './plan-map.ts';

function sectionHtml({ title, table, lines = [] }: Section, index: number): string {
  const cells = (tag: string, row: readonly string[]): string =>
    `<tr>${row.map((cell) => `<${tag}${tag === 'th' ? ' scope="col"' : ''}>${escapeXml(cell)}</${tag}>`).join('')}</tr>`;
  const rows =
    table === undefined
      ? ''
      : `<div class="scrolling" tabindex="0" role="group" aria-label="${escapeXml(title)}"><table><thead>${cells('th', table.head)}</thead><tbody>${table.rows.map((row) => cells('td', row)).join('')}</tbody></table></div>`;
  const kind = lines.every(isNumbered) ? 'ol' : 'ul';
  const items = lines.map((line) => `<li>${escapeXml(line.replace(/^\d+\. /, ''))}</li>`);
  const list = lines.length === 0 ? '' : `<${kind}>${items.join('')}</${kind}>`;
  return `<section class="card" id="part-${index}"><h2>${escapeXml(title)}</h2>${rows}${list}</section>`;
}

export function planHtml(headline: string, sections: readonly Section[], plan: Plan): string {
  const title = escapeXml(headline);
  const links = sections.map((section, index) => `<li><a href="#part-${index}">${escapeXml(section.title)}</a></li>`);
  const navigation = `<nav aria-label="Parts of the plan"><ul>${links.join('')}</ul></nav>`;
  const content = [
    `<section class="card"><h1 class="headline">${title}</h1>${planMap(plan)}</section>`,
    navigation,
    ...sections.map(sectionHtml),
  ];
  return pageTemplate('plan').replace(/%%LIGHTCONE_(TITLE|CONTENT)%%/g, (_, name) => (name === 'TITLE' ? title : content.join('\n')));
}
