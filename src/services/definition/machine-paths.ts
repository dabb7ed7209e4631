/** The paths that a simulated node has for itself, so that no `entry` can lie there. */

/** These describe the machine: the node has its own, or none. */
export const MACHINE_PATHS: readonly string[] = [
  ...['/proc', '/sys', '/dev'],
  ...['hostname', 'hosts', 'localtime', 'machine-id', 'resolv.conf', 'timezone'].map((name) => `/etc/${name}`),
];

export const describesMachine = (path: string): boolean => MACHINE_PATHS.some((root) => path === root || path.startsWith(`${root}/`));
