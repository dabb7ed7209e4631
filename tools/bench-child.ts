/** Calls one function of a benchmark in a process of its own: `bench-child.ts FILE FUNCTION SIDE RESULT` writes JSON to RESULT. */
import { writeFileSync } from 'node:fs';
import { pathToFileURL } from 'node:url';
import type { Benchmark, Side } from '../bench/measure.ts';

const [file = '', part = '', side = '', result = ''] = process.argv.slice(2);
const benchmark = (await import(pathToFileURL(file).href)) as Benchmark;
const figures = await benchmark[part as 'run' | 'prepare' | 'timings']?.(JSON.parse(side) as Side);
writeFileSync(result, JSON.stringify(figures ?? []));
