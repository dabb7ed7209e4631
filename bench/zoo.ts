/** How often the serial comparison is right about buggy services, and about correct but awkward ones (zoo/README.md). */
import { buildCommand, simulate } from './command/simulate.ts';
import type { Figure } from './measure.ts';
import { buggy, correct, programOf, type Service } from './zoo/catalog.ts';
import { describeRow, figuresOf, type Row } from './zoo/figures.ts';

export const name = 'zoo';

const JOBS = 2;
const services = [...buggy, ...correct];

function select(names: string | undefined): Service[] {
  if (!names) return [...services];
  return [...new Set(names.split(','))].map((name) => {
    const service = services.find((each) => each.name === name);
    if (service === undefined) throw new Error(`LC_USAGE: ZOO takes names from bench/zoo/catalog.ts, not ${JSON.stringify(name)}`);
    return service;
  });
}

export async function run(): Promise<Figure[]> {
  const waiting = select(process.env.ZOO);
  buildCommand();
  const rows = new Map<Service, Row>();
  const work = async (): Promise<void> => {
    for (let service = waiting.shift(); service !== undefined; service = waiting.shift()) {
      const row = { service, result: await simulate(programOf(service), { seeds: 1 }) };
      rows.set(service, row);
      console.log(`  ${service.name}: ${describeRow(row)}`);
    }
  };
  await Promise.all(Array.from({ length: JOBS }, work));
  return figuresOf(services.map((service) => rows.get(service) ?? { service, result: undefined }));
}
