/** Finds the addresses of servers in a project's settings, and replaces them. */
export { type Address, findAddresses } from './addresses.ts';
export { type AddressInFile, parseConfiguration, readConfiguration } from './config-files.ts';
export { clientVariables, replaceAddresses, resolveKind } from './replacement.ts';
