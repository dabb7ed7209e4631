/** Writes metric families in the text format of Prometheus (0.0.4). */

export type Labels = { readonly [label: string]: string };

export interface MetricFamily {
  /** Without the prefix `lightcone_`. */
  readonly name: string;
  readonly type: 'counter' | 'gauge' | 'summary' | 'untyped';
  readonly help: string;
  readonly samples: readonly { readonly suffix?: '_sum' | '_count'; readonly labels?: Labels; readonly value: number }[];
}

const quoted = (text: string): string => `"${text.replace(/[\\"]/g, '\\$&').replace(/\n/g, '\\n')}"`;
const numeral = (value: number): string => (Number.isFinite(value) || Number.isNaN(value) ? String(value) : value > 0 ? '+Inf' : '-Inf');

/** `common` labels are added to every sample. A family without samples is left out. */
export function familiesText(families: readonly MetricFamily[], common: Labels): string {
  const lines = families.flatMap(({ name, type, help, samples }) => {
    if (samples.length === 0) return [];
    const series = samples.map(({ suffix = '', labels, value }) => {
      const pairs = Object.entries({ ...common, ...labels }).map(([label, text]) => `${label}=${quoted(text)}`);
      return `lightcone_${name}${suffix}{${pairs.join(',')}} ${numeral(value)}`;
    });
    return [`# HELP lightcone_${name} ${help}`, `# TYPE lightcone_${name} ${type}`, ...series];
  });
  return lines.map((line) => `${line}\n`).join('');
}
