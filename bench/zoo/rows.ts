/** Runs the services of the zoo that `ZOO` selects, two at a time. */
import { buildCommand, type Simulation } from '../command/simulate.ts';
import { buggy, correct, programOf, type Service } from './catalog.ts';
import { describeRow, type Row } from './figures.ts';

const JOBS = 2;
export const services = [...buggy, ...correct];

function select(names: string | undefined): Service[] {
  if (!names) return [...services];
  return [...new Set(names.split(','))].map((name) => {
    const service = services.find((each) => each.name === name);
    if (service === undefined) throw new Error(`LC_USAGE: ZOO takes names from bench/zoo/catalog.ts, not ${JSON.stringify(name)}`);
    return service;
  });
}

/** Throws if the search could not start, as without a database server. Such a result must not count as a miss or a false alarm. */
export function rowOf(service: Service, result: Simulation): Row {
  if (!result.message.includes('LC_ENVIRONMENT')) return { service, result };
  throw new Error(`LC_ENVIRONMENT: ${service.name} cannot run on this machine, so nothing is recorded: ${result.message}`);
}

/** Has a row for each of `wanted`, also if it did not run. */
export async function runZoo(wanted: readonly Service[], search: (program: string) => Promise<Simulation>): Promise<Row[]> {
  const waiting = select(process.env.ZOO).filter((service) => wanted.includes(service));
  buildCommand();
  const rows = new Map<Service, Row>();
  const work = async (): Promise<void> => {
    for (let service = waiting.shift(); service !== undefined; service = waiting.shift()) {
      const row = rowOf(service, await search(programOf(service)));
      rows.set(service, row);
      console.log(`  ${service.name}: ${describeRow(row)}`);
    }
  };
  await Promise.all(Array.from({ length: JOBS }, work));
  return wanted.map((service) => rows.get(service) ?? { service, result: undefined });
}
