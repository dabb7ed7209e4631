/** Reads the mounts of this process from /proc/self/mountinfo (proc_pid_mountinfo(5)). */

/** The type of the file system at each mount point. */
export type MountTable = ReadonlyMap<string, string>;

const decodePath = (field: string): string =>
  field.replace(/\\([0-7]{3})/g, (_, octal: string) => String.fromCharCode(Number.parseInt(octal, 8)));

/** Of several mounts at one path, the last is visible. */
export function parseMountTable(text: string): MountTable {
  const rows = text.split('\n').map((line) => line.split(' '));
  return new Map(
    rows.filter((fields) => fields.includes('-')).map((fields) => [decodePath(fields[4] ?? ''), fields[fields.indexOf('-') + 1] ?? '']),
  );
}

export const isBelow = (path: string, folder: string): boolean => path !== folder && path.startsWith(folder === '/' ? '/' : `${folder}/`);
export const isWithin = (path: string, folder: string): boolean => path === folder || isBelow(path, folder);

/** The mount points below `folder` that lie in no other mount below it. */
export function mountsDirectlyBelow(table: MountTable, folder: string): readonly string[] {
  const below = [...table.keys()].filter((path) => isBelow(path, folder));
  return below.filter((path) => !below.some((other) => isBelow(path, other)));
}
