/** Finds the system that the user named: a built-in one, or the default export of a module. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type System, systems } from '../../clusters/adapters/index.ts';
import { isProgram } from '../../services/definition/index.ts';
import { programSystem } from '../../services/key-value-check/index.ts';
import { isProtocol } from '../../simulator/index.ts';
import { suggestion, usageError } from '../shell/arguments.ts';
import { defaultExportOf, isCode, isModule } from '../shell/user-module.ts';

export const systemsInWords = (): string => [...Object.keys(systems), './my-system.ts'].join(', ');

/**
 * True if the name refers to data, not code: an existing file, or a name that only a file can have. `-` is standard
 * input.
 */
export const isHistory = (name: string): boolean =>
  name === '-' || (!Object.hasOwn(systems, name) && !isCode(name) && (existsSync(name) || /\.\w+$/.test(name)));

/** Throws LC_USAGE for an unknown system or a module without one, and LC_FILE. */
export async function systemOf(name: string): Promise<System> {
  if (!isModule(name)) {
    const system = Object.hasOwn(systems, name) ? systems[name] : undefined;
    if (system !== undefined) return system;
    throw usageError(`there is no system ${JSON.stringify(name)}; ${suggestion(name, Object.keys(systems))}`, { system: name });
  }
  return systemIn(await defaultExportOf(name), name);
}

/** `found` is the default export of the module `name`. Throws LC_USAGE or LC_FILE. */
export function systemIn(found: unknown, name: string): System {
  if (isProtocol(found)) throw usageError(`${name} is a protocol, which runs only in the simulator: lightcone simulate ${name}`, { name });
  return isProgram(found) ? programSystem(found, name, pathToFileURL(resolve(name))) : asSystem(found, name);
}

const wanted: { readonly [field in Exclude<keyof System, 'attach' | 'workloads' | 'validation'>]: 'string' | 'object' | 'function' } = {
  name: 'string',
  about: 'string',
  requires: 'object',
  capabilities: 'object',
  scenarios: 'object',
  start: 'function',
};

export function asSystem(value: unknown, source: string): System {
  const refuse = (what: string): never => {
    throw usageError(`${source}: ${what}; its default export must be a system made with defineSystem (lightcone/systems)`, { source });
  };
  if (value === null || typeof value !== 'object') return refuse('no system is exported as default');
  for (const [field, type] of Object.entries(wanted)) {
    const found = (value as { readonly [field: string]: unknown })[field];
    if (typeof found !== type || found === null) refuse(`\`${field}\` is ${found === undefined ? 'missing' : `no ${type}`}`);
  }
  const { attach, workloads = [] } = value as { readonly attach?: unknown; readonly workloads?: unknown };
  if (attach !== undefined && typeof attach !== 'function') refuse('`attach` is no function');
  const isWorkload = (one: unknown): boolean => typeof (one as { readonly generator?: unknown } | null)?.generator === 'function';
  if (!Array.isArray(workloads) || !workloads.every(isWorkload)) refuse('`workloads` is not a list of workloads made with defineWorkload');
  return value as System;
}
