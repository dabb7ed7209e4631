/** The answer to a plan as one HTML page: a map of its nodes and clients, and the same sections as the text. */
import { hasLeader, leaderPlaces, type Plan } from '../../planner/index.ts';
import { escapeXml } from '../../report/index.ts';
import { isNumbered, type Section } from '../shell/sections.ts';
import { land } from './land.ts';
import { msText } from './plan-figures.ts';

const style = `
:root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
body { max-width: 60rem; margin: 2rem auto; padding: 0 1rem; }
h1 { font-size: 1.4rem; } h2 { font-size: 1.1rem; margin: 2rem 0 .5rem; }
table { border-collapse: collapse; } th, td { padding: .2rem .8rem; border-bottom: 1px solid #8886; text-align: right; }
th:first-child, td:first-child { text-align: left; padding-left: 0; } ul, ol { padding-left: 1.2rem; }
svg { width: 100%; height: auto; } .land { fill: #8884; } .way { stroke: #06c; fill: none; stroke-width: 1.5; }
.node { fill: #06c; } .leader { fill: #c30; } .client { fill: none; stroke: #080; stroke-width: 1.5; }
text { font-size: 11px; fill: currentColor; }
@media (prefers-color-scheme: dark) { .way { stroke: #6af; } .node { fill: #6af; } .leader { fill: #f96; } .client { stroke: #6c6; } }`;

interface Spot {
  readonly region: string;
  readonly x: number;
  readonly y: number;
}

const RIGHT = 600;

/** Nodes are discs, clients are rings; lines lead from the leader. The figure is the median of a write. */
function map(plan: Plan): string {
  const [{ leader, clients }] = leaderPlaces(plan);
  const spots = [...plan.regions].map(
    ([region, { latitude, longitude }]): Spot => ({ region, x: (longitude + 180) * 2, y: (90 - latitude) * 2 }),
  );
  if (spots.length === 0) return '';
  const home = hasLeader(plan.protocol) ? spots.find(({ region }) => region === leader.region) : undefined;
  const parts = spots.flatMap(({ region, x, y }) => {
    const nodes = plan.nodes.filter((node) => node.region === region).length;
    const share = plan.clients.get(region) ?? 0;
    const waiting = clients.find((client) => client.region === region);
    const label = `${region}${waiting === undefined ? '' : `: ${msText(waiting.median.write)} ms`}`;
    // A label at the right edge ends at its place instead of beginning there.
    const [labelX, anchor] = x > RIGHT ? [x - 10, 'end'] : [x + 10, 'start'];
    return [
      home === undefined || home.region === region || nodes === 0 ? '' : `<path class="way" d="M${home.x} ${home.y}L${x} ${y}"/>`,
      share > 0 ? `<circle class="client" cx="${x}" cy="${y}" r="${(6 + 12 * Math.sqrt(share)).toFixed(1)}"/>` : '',
      nodes > 0 ? `<circle class="${region === home?.region ? 'leader' : 'node'}" cx="${x}" cy="${y}" r="${3 + nodes}"/>` : '',
      `<text x="${labelX}" y="${y - 12}" text-anchor="${anchor}">${escapeXml(label)}</text>`,
    ];
  });
  const title = 'Map: discs are nodes (the leader’s region in red), rings are clients';
  return `<svg viewBox="0 0 720 300" role="img" aria-label="${title}"><title>${title}</title><path class="land" d="${land.trim()}"/>${parts.join('')}</svg>`;
}

function sectionHtml({ title, table, lines = [] }: Section): string {
  const cells = (tag: string, row: readonly string[]): string =>
    `<tr>${row.map((cell) => `<${tag}>${escapeXml(cell)}</${tag}>`).join('')}</tr>`;
  const rows =
    table === undefined
      ? ''
      : `<table><thead>${cells('th', table.head)}</thead><tbody>${table.rows.map((row) => cells('td', row)).join('')}</tbody></table>`;
  const kind = lines.every(isNumbered) ? 'ol' : 'ul';
  const items = lines.map((line) => `<li>${escapeXml(line.replace(/^\d+\. /, ''))}</li>`);
  const list = lines.length === 0 ? '' : `<${kind}>${items.join('')}</${kind}>`;
  return `<h2>${escapeXml(title)}</h2>${rows}${list}`;
}

export const planHtml = (headline: string, sections: readonly Section[], plan: Plan): string =>
  `<!doctype html>
<html lang="en">
<meta charset="utf-8"><meta name="viewport" content="width=device-width">
<title>${escapeXml(headline)}</title>
<style>${style}</style>
<h1>${escapeXml(headline)}</h1>
${map(plan)}
${sections.map(sectionHtml).join('\n')}
</html>
`;
