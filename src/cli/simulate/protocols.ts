/** The protocols that can be simulated, by their names on the command line. */
import { protocols as pure } from '../../api/built-in-protocols/index.ts';
import type { ProtocolDefinition } from '../../simulator/index.ts';
import { suggestion, usageError } from '../shell/arguments.ts';
import { text } from './text-protocol.ts';

const protocols: readonly ProtocolDefinition[] = [...pure, text];

export const protocolNames: readonly string[] = protocols.map(({ name }) => name);

/** A protocol as the user called it: by its name, or by the file that defines it. */
export interface CalledProtocol extends ProtocolDefinition {
  readonly called: string;
}

export function protocolNamed(name: string): CalledProtocol {
  const found = protocols.find((protocol) => protocol.name === name);
  if (found === undefined)
    throw usageError(`there is no protocol ${JSON.stringify(name)}; ${suggestion(name, protocolNames)}`, { protocol: name });
  return { ...found, called: name };
}
