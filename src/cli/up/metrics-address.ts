/** The option `--metrics-listen` of `lightcone up`. */
import { isIP } from 'node:net';
import type { ServerConfig } from '../../libraries/store/server/index.ts';
import { type Arguments, usageError } from '../shell/arguments.ts';
import type { Option } from '../shell/verb.ts';

export const metricsOption: Option = {
  name: 'metrics-listen',
  kind: 'text',
  value: '[HOST:]PORT',
  summary: 'a port without TLS for probes and metrics, on 127.0.0.1 unless a host is given; further members take the next ports',
};

/** Returns the address of the member at a position in its folder. */
export function metricsAddresses(args: Arguments): (position: number) => ServerConfig['metricsAddress'] {
  const text = args.text(metricsOption.name);
  if (text === undefined) return () => undefined;
  const [, inBrackets, name, digits] = /^(?:(?:\[(.+)\]|([\w.-]+)):)?(\d{1,5})$/.exec(text) ?? [];
  const port = Number(digits);
  if (!(port >= 1 && port <= 65_535) || (inBrackets !== undefined && isIP(inBrackets) !== 6))
    throw usageError(`--metrics-listen is ${JSON.stringify(text)}: give a port or HOST:PORT, such as 2390 or 0.0.0.0:2390`);
  return (position) => ({ host: inBrackets ?? name ?? '127.0.0.1', port: port + position });
}
