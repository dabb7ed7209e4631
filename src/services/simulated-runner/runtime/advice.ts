/** The way out of an error. `init` takes the `setting` from the error's data, and tries it. */

/** Names that a field of `servers` has to list. */
export interface ServerSetting {
  readonly server: string;
  readonly field: 'addresses' | 'databases' | 'users';
  readonly names: readonly string[];
}

export interface Advice {
  readonly text: string;
  readonly setting?: ServerSetting;
}

export const quoteName = (name: string): string => `'${name.replace(/['\\]/g, '\\$&')}'`;

/** `start` begins the sentence. */
export function adviseSetting(start: string, setting: ServerSetting): Advice {
  const { server, field, names } = setting;
  return { text: `${start} servers: { ${server}: { ${field}: [${names.map(quoteName).join(', ')}] } } to the definition`, setting };
}
