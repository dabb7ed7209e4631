/**
 * Writes a report as one self-contained HTML file: the page (`report`) with the data inside. The data are gzip
 * in base64, so they can neither close the element that holds them nor act as markup. The file stays below MOST_BYTES
 * for any trace: operations and log lines are left out if necessary, and the report says so.
 */
import { gzipSync } from 'node:zlib';
import type { Verdict } from '../../checkers/index.ts';
import { escapeXml, type PageLimits, pageData, type ReportDocument } from '../index.ts';
import { pageTemplate } from './page-template.ts';

/** The maximum size of the file. */
export const MOST_BYTES = 3_000_000;
const MOST_OPERATIONS = 150_000;
const MOST_LOG_CHARACTERS = 4_000_000;

/** Changes the texts of a page, for example to hide secrets. */
type TextFilter = <T>(data: T) => T;

function payload(document: ReportDocument, limits: PageLimits, filter: TextFilter): Uint8Array {
  const { meta, columns } = pageData(document, limits);
  const text = new TextEncoder().encode(JSON.stringify(filter(meta)));
  const length = new Uint8Array(4);
  new DataView(length.buffer).setUint32(0, text.length, true);
  return gzipSync(Buffer.concat([length, text, ...columns]), { level: 9 });
}

const words: { readonly [V in Verdict]: string } = {
  pass: 'PASS: every check that applies holds.',
  violation: 'FAIL: a check found a violation.',
  unknown: 'UNKNOWN: not everything could be decided.',
  skip: 'UNKNOWN: no check applies, so nothing was decided.',
};

export function fillTemplate(template: string, parts: { readonly [placeholder: string]: string }): string {
  // By function, since `$&` and its like in a replacement would be taken for patterns.
  return template.replace(/%%LIGHTCONE_(DATA|TITLE|SUMMARY)%%/g, (found, name: string) => parts[name] ?? found);
}

/** The data of a page in base64. Together with `otherBytes` they stay below MOST_BYTES. */
export function packReport(document: ReportDocument, filter: TextFilter, otherBytes: number = pageTemplate('template').length): string {
  let limits: PageLimits = { operations: MOST_OPERATIONS, logCharacters: MOST_LOG_CHARACTERS };
  let data = payload(document, limits, filter);
  for (let tries = 0; otherBytes + data.length * (4 / 3) >= MOST_BYTES && tries < 12; tries++) {
    limits = { operations: Math.floor(limits.operations / 2), logCharacters: Math.floor(limits.logCharacters / 4) };
    data = payload(document, limits, filter);
  }
  return Buffer.from(data).toString('base64');
}

/** Returns the whole file. Throws LC_ENVIRONMENT if the page is missing and cannot be built. */
export function htmlReport(document: ReportDocument, template: string = pageTemplate('template')): string {
  const isViolation = document.isSimulated === true && document.verdict === 'violation';
  const summary = `${isViolation ? 'VIOLATION: the simulation broke an invariant.' : words[document.verdict]} Again: ${document.rerun}`;
  return fillTemplate(template, {
    DATA: packReport(document, (data) => data, template.length + document.title.length + summary.length + 1000),
    TITLE: escapeXml(document.title),
    SUMMARY: escapeXml(summary),
  });
}
