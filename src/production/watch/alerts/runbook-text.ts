/** The page about an alert: as Markdown for the documentation, and as HTML for whoever follows its link at night. */
import { escaped } from './formats.ts';
import type { AlertRule, Runbook } from './rule.ts';

const titles: { readonly [part in keyof Runbook]: string } = {
  meaning: 'Meaning',
  impact: 'Impact',
  diagnosis: 'Diagnosis',
  remedy: 'Remedy',
};

const partsOf = (runbook: Runbook): readonly (readonly [title: string, text: string])[] =>
  Object.entries(titles).map(([part, title]) => [title, runbook[part as keyof Runbook]]);

/** Returns the runbook as text, or null if the rule links to another page. */
export function runbookText({ name, runbook }: AlertRule): string | null {
  if (runbook === undefined) return null;
  return [`## ${name}`, ...partsOf(runbook).map(([title, text]) => `**${title}.** ${text}`)].join('\n\n');
}

/** The same as a page. */
export function runbookPage({ name, runbook }: AlertRule): string | null {
  if (runbook === undefined) return null;
  const parts = partsOf(runbook).map(([title, text]) => `<h2>${title}</h2>\n<p>${escaped(text)}</p>`);
  return `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${escaped(name)}</title>
<style>body { max-width: 42em; margin: 2em auto; padding: 0 1em; font: 17px/1.5 system-ui, sans-serif; }</style>
<main>
<h1>${escaped(name)}</h1>
${parts.join('\n')}
<p><a href="../">What the watch sees now</a></p>
</main>
`;
}
