/** The part of a program's definition that the benchmark's programs use. Paths are relative to the program's file. */
import type { HostStub, OperationsDefinition } from '../../../src/services/definition/index.ts';

export interface Program extends Pick<OperationsDefinition<unknown>, 'operations' | 'check'> {
  readonly services: { readonly [name: string]: { readonly entry: string; readonly nodes?: number; readonly port?: number | null } };
  readonly databases?: readonly ('postgres' | 'redis')[];
  /** A `.sql` file or a script. */
  readonly setup?: string;
  /** The addresses of `hosts` and of other services. The stress test replaces each with a local one. */
  readonly env?: { readonly [name: string]: string };
  readonly hosts?: { readonly [origin: string]: HostStub };
  readonly state?: () => unknown;
}

export const programFields: readonly string[] = ['services', 'databases', 'setup', 'env', 'hosts', 'state', 'operations', 'check'];
